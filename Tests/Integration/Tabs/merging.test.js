// The rules for merging, in Node.js. The generator of Tests/Integration/Rooms/idioms.js covers their combinations.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { merge } from "../../../web/library/merge.js";
import { applySplices } from "../../../web/library/operations.js";
import { textDifference } from "../../../web/library/text-diff.js";
import { isWellFormed } from "../../../web/library/values.js";
import { dropLinks, RTCPeerConnection } from "../Rooms/stand-ins.js";
import { seededRandom } from "./support/random.js";
import { installLibrary } from "./support/site.js";
import { until } from "./support/wait.js";

const copy = (value) => JSON.parse(JSON.stringify(value));

/** Returns the channels of two devices that have a link only during `meet`. */
async function devices(t) {
    const link = `http://localhost/#room=merging&secret=${"ab".repeat(32)}`;
    writeFileSync(join(installLibrary(), "library.js"), 'export * from "mesh-room";');
    const library = await import(join(installLibrary(), "library.js"));
    const options = { persist: false, signalling: "manual", trickle: true, RTCPeerConnection };
    const rooms = [await library.join(link, options), await library.join(link, options)];
    const [conflicts, errors] = [[], []];
    for (const [index, room] of rooms.entries()) {
        room.on("signal", ({ text }) => rooms[1 - index].receiveSignal(text));
        room.on("conflict", (conflict) => conflicts.push(conflict));
        room.on("error", (error) => errors.push(error));
        t.defer(() => room.leave());
    }
    async function meet() {
        await rooms[0].connect(rooms[1].key);
        for (const room of [...rooms, ...rooms]) await room.sync({ peers: 1 });
        dropLinks();
        await until(() => rooms.every(({ status }) => status.links === 0), "the link ends");
    }
    return { ...library, rooms, docs: rooms.map((room) => room.channel("doc")), conflicts, errors, meet };
}

export const tests = {
    "the difference of two texts makes the second, and touches only what has changed"() {
        const random = seededRandom(7);
        const parts = ["a", "ab", "word", " ", " ", "\n", "\r\n", "😀", "😁", "中", "."];
        const text = (length) => Array.from({ length }, () => parts[random(parts.length)]).join("");
        for (const length of [...Array(500).keys()].map((number) => number % 30).concat(8000)) {
            const [before, after] = [text(length), text(length + random(5))];
            const splices = textDifference(before, after);
            assert.equal(applySplices(before, splices), after);
            assert.ok(splices.every(({ inserted }) => isWellFormed(inserted)));
        }
        for (const separator of ["\n", " ", ""]) {
            const words = Array.from({ length: 3000 }, (_, number) => `w${number}`);
            const changed = words.map((word, number) => (number % 10 ? word : `${word}X`));
            const splices = textDifference(words.join(separator), changed.join(separator));
            assert.deepEqual(
                splices.map(({ removed, inserted }) => [removed, inserted]),
                Array(300).fill([0, "X"]),
            );
        }
    },

    async "a list with updates and moves behaves like an array, with its changes, positions and history"(t) {
        const [random, list] = [seededRandom(3), (await devices(t)).docs[0].list("list")];
        const [history, versions, writes] = [list.history(), [[]], []];
        let watched = [];
        list.watch((_, change) => change && (watched = applySplices(watched, [change])));
        await list.ready;
        for (let step = 0; step < 150; step++) {
            const model = [...versions.at(-1)];
            const [from, to, kind] = [random(model.length), random(model.length), model.length ? random(5) : 0];
            const value = [0, "a", null, [1], Uint8Array.of(step), { n: random(2) }][random(6)];
            if (kind < 2) (model.splice(from, 0, value), writes.push(list.insert(from, value)));
            if (kind === 2) (model.splice(from, 1), writes.push(list.delete(from)));
            if (kind === 3) (model.splice(to, 0, ...model.splice(from, 1)), writes.push(list.move(from, to)));
            if (kind === 4) writes.push(list.update(from, (model[from] = value)));
            assert.deepEqual([list.value, watched], [model, model]);
            versions.push(model);
        }
        await Promise.all(writes);
        for (const index of list.value.keys())
            assert.equal((await list.locate(await list.position(index))).index, index);
        history.endStep();
        await Promise.all([list.update(1, "changed"), list.move(1, 5), list.delete(0, 3)]);
        history.undo();
        assert.deepEqual(list.value, versions.at(-1));
        for (const call of [() => list.move(0, 1000), () => list.update(-1, 1), () => list.update(0, new Date())])
            await assert.rejects(call, { code: "bad-argument" });
        await assert.rejects(list.update(0, "x".repeat(100_000)), { code: "too-large" });
        assert.deepEqual([list.value, watched], Array(2).fill(versions.at(-1)));
    },

    async "a list's value that the page has changed in place neither hides an update nor misdirects a deletion"(t) {
        const { docs, meet } = await devices(t);
        const [hers, his] = docs.map((doc) => doc.list("list"));
        await hers.push({ title: "c", tags: [] }, { title: "a" });
        for (const tag of ["x", "y"]) {
            const [item] = hers.value;
            item.tags.push(tag);
            await hers.update(0, Object.assign(item, { done: tag }));
        }
        hers.value.reverse();
        await assert.rejects(hers.delete(0), /sort a copy/);
        await hers.push("last");
        await meet();
        const expected = [{ title: "c", tags: ["x", "y"], done: "y" }, { title: "a" }, "last"];
        assert.deepEqual([hers.value, his.value], [expected, expected]);
    },

    "an item that both have changed is not doubled, although another has its id"() {
        const [own, other] = [{ id: 2, title: "milk", note: "" }, { id: 2, title: "rent", note: "" }];
        const merged = merge([own], [{ ...own, done: 1 }], [other, { ...own, note: "two" }], assert.fail);
        assert.deepEqual(merged, [other, { ...own, note: "two", done: 1 }]);
    },

    async "the first items of two devices both stay, although their ids are equal"(t) {
        const { docs, conflicts, errors, meet, observe } = await devices(t);
        // For each device: whether it assigns its item without looking, and whether it then ticks it.
        const cases = [...Array(16).keys()].filter((bits) => (bits & 5) !== 5);
        const itemsOf = (bits) =>
            ["rent", "milk"].map((title, side) => ({ id: 1, title, done: (bits >> (2 * side)) & 2 }));
        const byTitle = (one, other) => (one.title < other.title ? 1 : -1);
        const states = [];
        for (const [side, doc] of docs.entries()) {
            states.push(await Promise.all(cases.map((bits) => observe(doc.map(`${bits}`)))));
            for (const [number, bits] of cases.entries()) {
                const [state, item] = [states[side][number], itemsOf(bits)[side]];
                state.v = [...((bits >> (2 * side)) & 1 ? [] : (state.v ?? [])), { ...item, done: 0 }];
                if (item.done) state.v[0].done = item.done;
            }
            await sleep(5);
        }
        await meet();
        for (const [number, bits] of cases.entries()) {
            const found = states.map((all) => copy(all[number].v).sort(byTitle));
            assert.deepEqual([bits, ...found], [bits, itemsOf(bits), itemsOf(bits)]);
        }
        assert.equal(errors.filter(({ code }) => code === "repeated-id").length, 2 * cases.length);
        assert.deepEqual(conflicts, []);
    },

    async "a new item does not take the place of another device's item with its id"(t) {
        const { docs, conflicts, meet, observe } = await devices(t);
        const [hers, his] = await Promise.all(docs.map((doc) => observe(doc.map("app"))));
        const add = (items = [], title) => [...items, { id: items.length + 1, title }];
        hers.lazy = add(hers.lazy, "rent");
        hers.lazy = add(hers.lazy, "tax");
        await sleep(5);
        his.lazy ??= [];
        his.lazy = add(his.lazy, "milk");
        for (const [state, title] of [[hers, "rent"], [his, "milk"]]) {
            state.seeded ??= add([], "sample");
            state.seeded = add([], title);
            state.ticked ??= add([], "sample");
        }
        hers.ticked = add([], "rent");
        his.ticked[0].done = true;
        await meet();
        const titles = (items) => items.map(({ title }) => title).sort();
        for (const { lazy, seeded } of [hers, his])
            assert.deepEqual([titles(lazy), titles(seeded)], [["milk", "rent", "tax"], ["milk", "rent"]]);
        assert.deepEqual(titles(hers.ticked.filter(({ done }) => done)), ["sample"]);
        assert.deepEqual(titles(his.ticked), ["rent", "sample"]);
        assert.deepEqual(conflicts.map(({ path, lost }) => [path[1], titles(lost)]), [["ticked", ["rent"]]]);
    },

    async "a deletion that loses and equal increments are conflicts, but not the same writes in turn"(t) {
        const { docs, rooms, conflicts, meet } = await devices(t);
        const pairs = [docs.map((doc) => doc.map("app")), rooms.map(({ state }) => state)];
        const expect = async (events) => {
            await meet();
            // Shared state reports after 2 s.
            await sleep(2200);
            const found = conflicts.splice(0).map(({ path, lost }) => `${path.at(-1)}: ${lost}`);
            assert.deepEqual(found.sort(), events);
        };
        for (const [hers] of pairs) await hers.assign({ count: 1, title: "old" });
        await meet();
        for (const [hers, his] of pairs) {
            await hers.assign({ count: 2, title: undefined });
            await sleep(5);
            await his.assign({ count: 2, title: "new" });
        }
        await expect(["count: 2", "count: 2", "title: undefined", "title: undefined"]);
        for (const [hers] of pairs) await hers.assign({ count: 3, title: undefined });
        await meet();
        for (const [, his] of pairs) for (const count of [2, 3]) await his.assign({ count, title: "again" });
        await expect([]);
        for (const map of pairs.flat()) assert.deepEqual(map.value, { count: 3, title: "again" });
    },

    async "equal items keep their identities, and a deleted map leaves no fragment"(t) {
        const { docs, conflicts, meet } = await devices(t);
        const [hers, his] = docs.map((doc) => doc.list("list"));
        const [card, held] = docs.map((doc) => doc.map("cards").map("card"));
        await Promise.all([hers.push({}, {}, {}), card.text("body").set("old"), held.text("body").ready]);
        await meet();
        await Promise.all([hers.delete(0), hers.update(0, { done: true }), hers.move(0, 1)]);
        await Promise.all([his.update(0, { title: "gone" }), his.update(1, { title: "kept" }), his.move(1, 2)]);
        await docs[0].map("cards").delete("card");
        await Promise.all([held.text("body").insert(3, "typed"), held.set("n", 1), held.counter("likes").add(2)]);
        await meet();
        assert.deepEqual([hers.value, his.value], Array(2).fill([{}, { done: true, title: "kept" }]));
        assert.deepEqual(Object.fromEntries(conflicts.map(({ path, lost }) => [path, lost])), {
            list: { title: "gone" },
            "cards,card": { n: 1 },
            "cards,card,body": "typed",
            "cards,card,likes": 2,
        });
        await assert.rejects(held.text("body").insert(0, "late"), /deleted by another writer/);
        for (const doc of docs) assert.deepEqual(doc.map("cards").keys(), []);
        await docs[1].map("cards").map("card").text("body").set("new");
        await meet();
        assert.equal(card.text("body").value, "new");
    },

    async "the defaults of a device whose clock is behind replace no edit"(t) {
        const { docs, conflicts, meet, observe } = await devices(t);
        const [hers, his] = await Promise.all(docs.map((doc) => observe(doc.map("app"))));
        const start = (state) =>
            state.isReady || Object.assign(state, { isReady: true, n: 0, tags: ["a"], todos: { hello: { done: 0 } } });
        start(hers);
        Object.assign(hers, { n: 5, tags: ["b"] });
        delete hers.todos.hello;
        const now = Date.now;
        Date.now = () => now() - 3_600_000;
        start(his);
        Date.now = now;
        his.tags.push("c");
        await meet();
        const expected = { isReady: true, n: 5, tags: ["c", "b"], todos: {} };
        assert.deepEqual([copy(hers), copy(his), conflicts], [expected, expected, []]);
    },

    async "places, blank defaults and first inputs merge alike whoever was first"(t) {
        const { docs, conflicts, meet, observe } = await devices(t);
        const tally = (index, count) => (s) => ((s.v ??= [0, 0, 0]), (s.v[index] += count));
        const grid = (index, mark) => (s) => ((s.v ??= [["-", "-"], ["-", "-"]]), (s.v[0][index] = mark));
        const rename = (index, name) => (s) => ((s.v ??= ["one", "two"]), (s.v[index] = name));
        const add = (...items) => (s) => items.forEach((item) => (s.v = [...(s.v ?? []), item]));
        const start = (s) => ((s.v ??= null), (s.v ??= { moves: [] }));
        // What two devices do, the result, and the value that is reported as more than a default.
        const cases = [
            [tally(0, 5), tally(1, 1), [5, 1, 0]],
            [(s) => (s.v = [5, 0, 0, 2]), tally(1, 1), [5, 1, 0, 2]],
            [grid(0, "X"), grid(1, "O"), [["X", "O"], ["-", "-"]]],
            [rename(0, "Ada"), rename(1, "Bob"), ["Ada", "Bob"]],
            [(s) => (s.v ??= []), (s) => (s.v ??= ["milk", "bread"]), ["milk", "bread"]],
            [(s) => ((s.v ??= []), s.v.push(5)), (s) => (s.v ??= [5, 5]), [5, 5, 5]],
            [(s) => ((s.v ??= [null, null]), (s.v[1] = "O")), (s) => (s.v ??= ["X", null]), ["X", "O"]],
            [(s) => (s.v ??= {}), (s) => (s.v ??= { a: 1, b: 2 }), { a: 1, b: 2 }],
            [(s) => (s.v ??= ""), (s) => (s.v ??= "text"), "text"],
            [(s) => (s.v = ["milk"]), add("eggs"), ["milk", "eggs"]],
            [(s) => (s.v = ["milk"]), add("eggs", "tea"), ["milk", "eggs", "tea"]],
            [(s) => (s.v = { a: 1 }), (s) => (s.v = { ...s.v, b: { c: 2 } }), { a: 1, b: { c: 2 } }],
            [(s) => (s.v = 41), (s) => (s.v = (s.v ?? 0) + 1), 41, 1],
            [(s) => (s.v = ["Ada", "Bob"]), (s) => (s.v ??= ["one", "two"]), ["Ada", "Bob"], ["one", "two"]],
            [(s) => ((s.v ??= ["sample"]), s.v.pop()), (s) => (s.v ??= ["sample"]), []],
            [(s) => (s.v = { moves: ["e4"] }), start, { moves: ["e4"] }],
            [(s) => (start(s), s.v.moves.push("e4")), (s) => (s.v ??= null), { moves: ["e4"] }],
        ].flatMap(([one, other, ...results]) => [[one, other, ...results], [other, one, ...results]]);
        const states = [];
        for (const [side, doc] of docs.entries()) {
            states.push(await Promise.all(cases.map((_, number) => observe(doc.map(`${number}`)))));
            cases.forEach((acts, number) => acts[side](states[side][number]));
            await sleep(5);
        }
        await meet();
        for (const [number, [, , value, lost]] of cases.entries()) {
            const event = conflicts.find(({ path, isDefault }) => path[0] === `${number}` && !isDefault);
            const found = [number, ...states.map((all) => copy(all[number].v)), event?.lost];
            assert.deepEqual(found, [number, value, value, lost]);
        }
    },

    async "defaults have the size limits of other values"(t) {
        const { rooms, meet, observe } = await devices(t);
        const [{ state }, key, large] = [rooms[0], "k".repeat(509), "v".repeat(24 * 1024)];
        const object = await observe(state);
        if (!state.has(`${key}123`)) await state.set(`${key}123`, large);
        object[key] ??= {};
        object[key].a ??= [];
        object[key].a.push(1);
        object.o ??= {};
        object.o[key] = 1;
        await state.setFrom("shrunk", "small", `${large}v`);
        await state.setFrom("date", "today", new Date());
        await meet();
        const expected = { [`${key}123`]: large, [key]: { a: [1] }, o: { [key]: 1 }, shrunk: "small", date: "today" };
        assert.deepEqual(copy(await observe(rooms[1].state)), expected);
        await assert.rejects(state.has(`${key}1234`) || state.set(`${key}1234`, 1), { code: "too-large" });
    },

    async "a held text or counter outlives the deletion of its key"(t) {
        const { docs, meet } = await devices(t);
        const maps = docs.map((doc) => doc.map("app"));
        const [texts, counters] = [maps.map((map) => map.text("a")), maps.map((map) => map.counter("a"))];
        for (const deleter of [1, 0, 1]) {
            await Promise.all([texts[0].insert(0, "new"), counters[0].add(2)]);
            await meet();
            assert.deepEqual([texts[1].value, counters[1].value], ["new", 2]);
            await maps[deleter].delete("a");
            await meet();
            assert.equal(maps[0].text("a"), texts[0]);
        }
    },

    async "what a watcher reads makes no default of the program's next write"(t) {
        const { docs, meet, observe } = await devices(t);
        await Promise.all([docs[0].map("app").assign({ a: "old", b: "old" }), docs[0].register("r").set("old")]);
        const [map, list] = [docs[1].map("app"), docs[1].list("list")];
        const [state] = await Promise.all([observe(map), list.ready, sleep(5)]);
        list.watch(() => [map.get("a"), state.b]);
        const register = docs[1].register("r");
        register.watch(() => {});
        await register.ready;
        await Promise.all([register.set("new"), list.push(1), map.set("a", "new"), (state.b = "new")]);
        await meet();
        assert.deepEqual([map.value, register.value], [{ a: "new", b: "new" }, "new"]);
    },
};
