// The features of a generated page, each written in one of the ways in which people write it.
//
// A feature shows items, `{ name, note }`. Its `open` runs at each start of the page, and returns `read` and what the
// user can do. `isOneValue` says that any two concurrent writes may compete, and not only those to one item.

import { setTimeout as sleep } from "node:timers/promises";

export const SAMPLE = { name: "sample", note: "default" };
const copy = (value) => JSON.parse(JSON.stringify(value));
const byName = (items) => Object.fromEntries(items.map((item) => [item.name, item]));
const moved = (items, from, to) => (items.splice(to, 0, ...items.splice(from, 1)), items);

const DEFAULTS = {
    "??=": (parent, key, value) => (parent[key] ??= value),
    "||": (parent, key, value) => (parent[key] = parent[key] || value),
    await: async (parent, key, value) => (parent[key] ??= await sleep(30, value)),
    in: (parent, key, value) => key in parent || (parent[key] = value),
    spread: (parent, key, value) => Object.assign(parent, { [key]: value, ...parent }),
};

/**
 * Each returns `get` and `put` for one value, which it gives a default. With `isPlain`, the page simply assigns it.
 * With `isLazy`, it stores nothing before the user's first change.
 */
const STYLES = {
    async observe({ library, map, key, nesting, idiom, isPlain, isLazy }, initial) {
        const state = await library.observe(map);
        if (isLazy) return { isLive: true, get: () => state[key] ?? initial, put: (next) => void (state[key] = next) };
        const provide = isPlain ? (parent, name, value) => (parent[name] = value) : DEFAULTS[idiom];
        const whole = nesting === "flat" ? initial : nesting === "whole" ? { inner: initial } : {};
        await (idiom === "initialize" ? map.initialize({ [key]: whole }) : provide(state, key, whole));
        if (nesting === "stepwise") await (provide ?? DEFAULTS["??="])(state[key], "inner", initial);
        const [parent, name] = nesting === "flat" ? [state, key] : [state[key], "inner"];
        return { isLive: true, get: () => parent[name], put: (value) => void (parent[name] = value) };
    },
    async chain({ library, map, key, nesting, isPlain, isLazy }, initial) {
        const outer = library.chain(map).get(key);
        const node = nesting === "flat" ? outer : outer.get("inner");
        if (isLazy) return { get: async () => (await node.val()) ?? initial, put: (next) => node.put(next) };
        const [target, value] = nesting === "whole" ? [outer, { inner: initial }] : [node, initial];
        if (isPlain || !(await target.exists())) await target.put(await sleep(30, value));
        return { node, get: () => node.val(), put: (next) => node.put(next) };
    },
    async map({ map, key, isPlain, isLazy }, initial) {
        await map.ready;
        if (isLazy) return { isLive: true, get: () => map.get(key) ?? initial, put: (next) => map.set(key, next) };
        if (isPlain || !map.has(key)) await map.set(key, initial);
        return { get: () => map.get(key), put: (value) => map.set(key, value) };
    },
    async react({ library, room, key }, initial) {
        const render = library.component(() => library.useSharedState(room, key, initial));
        const mutate = (change, [items, set] = render()) => (change(items), set([...items]));
        return { get: () => render()[0], put: (value) => render()[1](() => value), mutate };
    },
};

/** Reads a whole value, and saves a changed copy. */
const saver = (place) => async (change) => place.put(change(place.isLive ? place.get() : await place.get()));

/** The actions of a page that keeps its items in an array, and saves all of it. */
const savingActions = (save, create) => ({
    add: (item) => save((items) => [...items, create(item, items)]),
    edit: ({ name }, note) => save((items) => items.map((item) => (item.name === name ? { ...item, note } : item))),
    tick: ({ name }, done) => save((items) => items.map((item) => (item.name === name ? { ...item, done } : item))),
    remove: ({ name }) => save((items) => items.filter((item) => item.name !== name)),
    rename: ({ name, id }, next) => save((items) => items.map((item) => (item.name === name ? { id, ...next } : item))),
});

const KINDS = {
    async setting(page) {
        const place = await STYLES[page.style](page, SAMPLE.note);
        return { read: async () => [{ ...SAMPLE, note: await place.get() }], edit: (_, note) => place.put(note) };
    },

    async register({ room, key }) {
        const register = room.channel("doc").register(key);
        await register.ready;
        if (register.value === undefined) await register.set(SAMPLE.note);
        return { read: () => [{ ...SAMPLE, note: register.value }], edit: (_, note) => register.set(note) };
    },

    /** Users increment a number, which may be absent at first or in a register or a list, or they push votes. */
    async tally(page) {
        const { room, key, shape } = page;
        const shown = (...counts) => counts.map((count) => ({ name: `${count}`, count }));
        if (shape === "register" || shape === "list") {
            const crdt = room.channel("doc")[shape](key);
            await crdt.ready;
            if (shape === "register")
                return { read: () => shown(crdt.value ?? 0), count: () => crdt.set((crdt.value ?? 0) + 1) };
            await crdt.initialize([{ count: 0 }]);
            const count = () => crdt.update(0, { count: crdt.value[0].count + 1 });
            return { read: () => shown(...crdt.value.map((item) => item.count)), count };
        }
        const initial = { pair: [0, 0], votes: [] }[shape] ?? 0;
        const place = await STYLES[page.style]({ ...page, isLazy: shape === "absent" }, initial);
        const changes = {
            pair: (old, index) => old.map((n, at) => n + (at === index)),
            votes: (old) => [...old, "tea"],
        };
        const count = (value) => (shape === "votes" ? [value.length] : [value].flat());
        return {
            read: async () => shown(...count(await place.get())),
            count: ({ index }) => saver(place)((old) => changes[shape]?.(old, index) ?? old + 1),
        };
    },

    /** Users move cards between the arrays of an object, each of which is a key or a part of one value. */
    async columns(page) {
        const place = await STYLES[page.style](
            { ...page, nesting: "flat" },
            { a: [{ id: "x", ...SAMPLE }], b: [], c: [] },
        );
        const move = (columns, to) => ({
            a: [],
            b: [],
            c: [],
            [to]: Object.values(columns).flatMap((cards) => [...cards]),
        });
        return {
            // The page counts the cards beyond the one that it has made.
            read: async () => [{ name: "cards", count: Object.values(await place.get()).flat().length - 1 }],
            shift: () => saver(place)((columns) => move(columns, page.draw.pick(["b", "c"]))),
        };
    },

    /** A register that users fill and clear. */
    async selection({ room, key }) {
        const register = room.channel("doc").register(key);
        await register.ready;
        const read = () => (register.value ? [register.value] : []);
        const edit = ({ name }, note) => register.set({ name, note });
        return { read, replace: (item) => register.set(item), edit, clear: () => register.clear() };
    },

    /** Each item is a key of a map. */
    async keys({ map, key }) {
        await map.ready;
        const names = () => map.keys().flatMap((own) => (own.startsWith(`${key} `) ? own.split(" ")[1] : []));
        return {
            read: () => names().map((name) => ({ name, note: map.get(`${key} ${name}`) })),
            add: ({ name, note }) => map.set(`${key} ${name}`, note),
            edit: ({ name }, note) => map.set(`${key} ${name}`, note),
            remove: ({ name }) => map.delete(`${key} ${name}`),
        };
    },

    async array(page) {
        // Each device counts from 1, so items of different devices can have one id.
        const nextID = (items) => Math.max(0, ...items.map(({ id }) => id)) + 1;
        const create = (item, items) => (page.hasIDs ? { id: nextID(items), ...item } : copy(item));
        const place = await STYLES[page.style](
            page,
            page.samples.map((sample) => create(sample, [])),
        );
        const mutate = place.mutate ?? ((change) => change(place.get()));
        const inPlace = {
            add: (item) => mutate((items) => items.push(create(item, items))),
            edit: ({ index }, note) => mutate((items) => (items[index].note = note)),
            tick: ({ index }, done) => mutate((items) => (items[index].done = done)),
        };
        return {
            read: place.get,
            ...savingActions(saver(place), create),
            move: ({ index }, to) => saver(place)((items) => moved([...items], index, to)),
            clear: () => place.put([]),
            ...((place.isLive || place.mutate) && !page.savesWhole ? inPlace : {}),
        };
    },

    /** An array of a fixed length, whose elements are known by their places. */
    async board(page) {
        const names = ["leftx", "middlex", "rightx"];
        const place = await STYLES[page.style](page, Array(names.length).fill(page.blank));
        const toItem = (note, index) => ({ name: names[index], note: note || `${names[index]}0` });
        return {
            read: async () => (await place.get()).map(toItem),
            edit: ({ index }, note) => saver(place)((squares) => [...squares].fill(note, index, index + 1)),
        };
    },

    async object(page) {
        const place = await STYLES[page.style](page, byName(copy(page.samples)));
        const [{ node, get }, save] = [place, saver(place)];
        const whole = {
            add: (item) => save((all) => ({ ...all, [item.name]: item })),
            edit: ({ name }, note) => save((all) => ({ ...all, [name]: { ...all[name], note } })),
            remove: ({ name }) => save((all) => byName(Object.values(all).filter((item) => item.name !== name))),
        };
        const inPlace = {
            add: (item) => (node ? node.update(byName([item])) : (get()[item.name] = item)),
            edit: ({ name }, note) => (node ? node.get(name).update({ note }) : (get()[name].note = note)),
            remove: ({ name }) => (node ? node.get(name).delete() : delete get()[name]),
        };
        return {
            read: async () => Object.values((await get()) ?? {}),
            isMissing: () => place.isLive && !get(),
            clear: () => place.put({}),
            ...(page.isOneValue || page.savesWhole || page.style === "react" ? whole : inPlace),
        };
    },

    /** A dialog holds the booking that it has shown, and writes to it later. */
    async booking({ library, map, key }) {
        const state = await library.observe(map);
        return {
            read: () => (state[key] ? [state[key]] : []),
            replace: (item) => (state[key] = item),
            hold:
                (_, held = state[key]) =>
                (note) =>
                    (held.note = note),
        };
    },

    async list({ room, key, savesWhole, samples }) {
        const list = room.channel("doc").list(key);
        await list.initialize(samples);
        const indexOf = (name) => list.value.findIndex((item) => item.name === name);
        const fieldsOf = (index, note) => (savesWhole ? Object.assign(list.value[index], { note }) : { note });
        const changes = {
            edit: ({ index }, note) => list.update(index, fieldsOf(index, note)),
            move: ({ index }, to) => list.move(index, to),
            clear: () => list.delete(0, list.value.length),
        };
        return {
            read: () => [...list.value],
            add: (item) => list.push(item),
            remove: ({ name }) => list.delete(indexOf(name)),
            ...changes,
        };
    },

    /** A form that saves its whole text, with a line for each item between two lines that change each time. */
    async text({ room, key, draw }) {
        const text = room.channel("doc").text(key);
        await text.ready;
        const mark = () => `${draw.below(1000)}\n`;
        const save = (body) => text.set(mark() + body.replace(/^\d+\n|(?<=\n)\d+\n$/g, "") + mark());
        return {
            read: () => Array.from(text.value.matchAll(/(i\d+x) (\w+)/g), ([, name, note]) => ({ name, note })),
            add: ({ name, note }) => save(`${text.value}${name} ${note}\n`),
            remove: ({ name, note }) => save(text.value.replace(`${name} ${note}`, "")),
        };
    },

    /** Each card is a nested map with a text, at whose end users type. */
    async cards({ room, key }) {
        const cards = room.channel("doc").map(key);
        const body = (name) => cards.map(name).text("body");
        const type = (text, note) => text.insert(text.value.length, ` ${note}`);
        await cards.ready;
        const changes = {
            edit: ({ name }, note) => type(body(name), note),
            hold:
                ({ name }, held = body(name)) =>
                (note) =>
                    type(held, note),
            remove: ({ name }) => cards.delete(name),
        };
        return {
            async read() {
                await Promise.all(cards.keys().map((name) => body(name).ready));
                return cards.keys().map((name) => ({ name: cards.map(name).get("name"), note: body(name).value }));
            },
            add: ({ name, note }) => Promise.all([cards.map(name).set("name", name), body(name).set(note)]),
            ...changes,
        };
    },
};

export function drawFeature(draw, key) {
    const kind = draw.pick([...Object.keys(KINDS), "tally", "array", "array", "object", "object"]);
    const hasDefault = ["setting", "tally", "columns", "array", "board", "object"].includes(kind);
    const style = hasDefault ? draw.pick([...Object.keys(STYLES), "observe", "observe"]) : undefined;
    const choices = {
        style,
        isInState: style === "react" || ((hasDefault || kind === "keys") && draw.below(4) === 0),
        nesting: draw.pick(["flat", "flat", "whole", "stepwise"]),
        idiom: draw.pick([...Object.keys(DEFAULTS), "initialize"]),
        samples: draw.pick([[], [SAMPLE]]),
        savesWhole: draw.below(2) === 0,
        beginsPlain: draw.below(3) === 0,
        blank: draw.pick([null, 0, ""]),
        shape: draw.pick(["number", "absent", "pair", "votes", "register", "list"]),
        hasIDs: kind === "array" && draw.below(2) === 0,
    };
    const mayBeLazy = ["array", "object"].includes(kind) && draw.below(3) === 0;
    if (mayBeLazy) Object.assign(choices, { mayBeLazy, nesting: "flat", samples: [], savesWhole: true });
    const isOneValue = ["setting", "selection", "booking"].includes(kind) || style === "map";
    return {
        key,
        kind,
        isOneValue,
        isInState: choices.isInState,
        samples: (hasDefault && kind !== "board") || kind === "list" ? choices.samples : [],
        title: hasDefault || choices.isInState ? `${kind} ${JSON.stringify(choices)}` : kind,
        open({ library, room }, isFirstEver) {
            const map = choices.isInState ? room.state : room.channel("doc").map("app");
            const isPlain = isFirstEver && choices.beginsPlain;
            const isLazy = mayBeLazy && !isPlain && draw.below(3) > 0;
            const start = { isFirstEver, isPlain, isLazy };
            return KINDS[kind]({ ...choices, library, room, map, key, draw, isOneValue, ...start });
        },
    };
}
