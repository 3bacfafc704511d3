// One shared value of any type and in any place, all ways to write it, and its model in plain JavaScript.
//
// A write takes the subject `s`, changes its model, and makes one call that adds about `size` bytes or deletes that
// many items. Those in `adds` let the value grow.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";

const library = await import(process.env.MESH_LIBRARY);

/** Below the documented limits of an element of a list or set, and of a value in shared state. */
const [ELEMENT_LIMIT, STATE_LIMIT] = [29_000, 24_000];

const isObject = (value) => value?.constructor === Object;
const follow = (root, path) => path.reduce((parent, key) => parent?.[key], root);

function putAt(root, path, value) {
    if (value === undefined) delete follow(root, path.slice(0, -1))[path.at(-1)];
    else follow(root, path.slice(0, -1))[path.at(-1)] = value;
}

/** Moves an index out of the middle of a character. */
function boundary(items, index) {
    return typeof items === "string" && items.codePointAt(index - 1) > 0xffff ? index + 1 : index;
}

/** Returns the start and the length of a range that has at most `size` items. */
function range({ draw, model }, size) {
    const count = Math.min(size, model.length);
    const start = draw.below(model.length - count + 1);
    return [boundary(model, start), boundary(model, start + count) - boundary(model, start)];
}

function spliceText(subject, removed, added) {
    const [[index, count], text] = [range(subject, removed), added ? subject.draw.string(added) : ""];
    subject.model = subject.model.slice(0, index) + text + subject.model.slice(index + count);
    return [index, count, text];
}

function insertElements({ draw, model }, index, size) {
    const values = draw.values(size, ELEMENT_LIMIT);
    model.splice(index, 0, ...values);
    return values;
}

/** Returns one of the items that were noted, which may be gone. */
const known = ({ draw, noted }) => draw.pick(noted) ?? draw.key();

function assign({ model, noted }, fields) {
    for (const [key, value] of Object.entries(fields)) {
        if (value === undefined) delete model[key];
        else ((model[key] = value), noted.push(key));
    }
    return fields;
}

/** Returns the path of an object in the tree, if there is one. The oldest are the likeliest, and so become large. */
function objectPath(subject) {
    const { draw, noted, model } = subject;
    while (noted.length > 0) {
        const index = draw.size(noted.length + 1) - 1;
        if (noted[index] && isObject(follow(model, noted[index]))) return noted[index];
        noted.splice(index, 1);
    }
    return [];
}

/** The writes of a tree, of which `put` assigns or deletes at a path. */
function treeWrites(put) {
    function write(subject, tree, path, value) {
        putAt(subject.model, path, structuredClone(value));
        if (isObject(value) && path.length < 4) subject.noted.push(path);
        return put(tree, path, value);
    }
    const fresh = (subject) => [...objectPath(subject), subject.draw.key()];
    const existing = (subject) => [objectPath(subject), [subject.draw.key()]].find((path) => path.length > 0);
    return {
        assignObject: (s, tree, size) => write(s, tree, fresh(s), s.draw.object(size, s.limit)),
        assignValue: (s, tree, size) => write(s, tree, fresh(s), s.value(size)),
        replace: (s, tree, size) => write(s, tree, existing(s), s.value(size)),
        setFlag: (s, tree) => write(s, tree, [...objectPath(s), "flag"], s.draw.below(2) === 0),
        delete: (s, tree) => write(s, tree, existing(s), undefined),
    };
}

const chainAt = (root, path) => path.reduce((chain, key) => chain.get(key), root);

const TEXT = {
    empty: "",
    longestHistory: 30_000,
    adds: ["insert"],
    writes: {
        insert(s, text, size) {
            const [index, , inserted] = spliceText(s, 0, size);
            return text.insert(index, inserted);
        },
        replace: (s, text, size) => text.replace(...spliceText(s, size, s.draw.size(size))),
        delete: (s, text, size) => text.delete(...spliceText(s, size, 0).slice(0, 2)),
        set: (s, text, size) => text.set((s.model = s.draw.string(s.draw.size(size)))),
    },
};

const LIST = {
    empty: [],
    longestHistory: 15_000,
    adds: ["insert", "push"],
    writes: {
        insert(s, list, size) {
            const [index] = range(s, 0);
            return list.insert(index, ...insertElements(s, index, size));
        },
        push: (s, list, size) => list.push(...insertElements(s, s.model.length, size)),
        delete(s, list, size) {
            const [index, count] = range(s, size);
            s.model.splice(index, count);
            return list.delete(index, count);
        },
    },
};

const MAP = {
    empty: {},
    adds: ["set", "assign"],
    writes: {
        set: (s, map, size) => map.set(...Object.entries(assign(s, { [s.draw.key()]: s.value(size) }))[0]),
        overwrite: (s, map, size) => map.set(...Object.entries(assign(s, { [known(s)]: s.value(size) }))[0]),
        delete: (s, map) => map.delete(...Object.keys(assign(s, { [known(s)]: undefined }))),
        assign: (s, map, size) => map.assign(assign(s, s.draw.object(size, s.limit))),
        deleteMany: (s, map, size) =>
            map.assign(assign(s, Object.fromEntries(s.noted.splice(-size).map((key) => [key, undefined])))),
    },
};

const CHAIN = {
    crdt: "map",
    empty: {},
    wrap: library.chain,
    read: (_, chain) => chain.val(),
    watch: (_, chain, listener) => chain.on(listener),
    adds: ["assignObject", "assignValue", "update", "set"],
    writes: {
        ...treeWrites((root, path, value) => chainAt(root, path)[value === undefined ? "delete" : "put"](value)),
        update(s, root, size) {
            const [path, fields] = [objectPath(s), s.draw.object(size, s.limit)];
            Object.assign(follow(s.model, path), fields);
            return chainAt(root, path).update(fields);
        },
        async set(s, root, size) {
            const [path, value] = [objectPath(s), s.value(size)];
            const parent = follow(s.model, path);
            parent[(await chainAt(root, path).set(value)).path.at(-1)] = value;
        },
    },
};

const OBSERVE = {
    crdt: "map",
    empty: {},
    wrap: library.observe,
    read: (_, state) => JSON.parse(JSON.stringify(state)),
    watch: (map, state, listener) => map.watch(() => listener(OBSERVE.read(map, state))),
    adds: ["assignObject", "assignValue"],
    writes: treeWrites(putAt),
};

const SET = {
    empty: new Set(),
    present: (values) => new Set(values.map((value) => JSON.stringify(value))),
    adds: ["add"],
    writes: {
        add(s, set, size) {
            s.noted.push(s.value(Math.min(size, ELEMENT_LIMIT)));
            s.model.add(JSON.stringify(s.noted.at(-1)));
            return set.add(s.noted.at(-1));
        },
        delete(s, set) {
            const value = known(s);
            s.model.delete(JSON.stringify(value));
            return set.delete(value);
        },
    },
};

const LOG = {
    empty: [],
    present: (entries) => entries.map(({ value }) => value),
    adds: ["append"],
    writes: { append: (s, log, size) => (s.model.push(s.value(size)), log.append(s.model.at(-1))) },
};

const REGISTER = {
    adds: ["set"],
    writes: {
        set: (s, register, size) => register.set((s.model = s.value(size))),
        clear: (s, register) => ((s.model = undefined), register.clear()),
    },
};

const COUNTER = {
    empty: 0,
    adds: ["add"],
    writes: {
        add: (s, counter, size) => ((s.model += size), counter.add(size)),
        reset: (s, counter) => ((s.model = 0), counter.reset()),
    },
};

const TYPES = Object.entries({
    counter: COUNTER,
    text: TEXT,
    list: LIST,
    map: MAP,
    chain: CHAIN,
    observe: OBSERVE,
    set: SET,
    log: LOG,
    register: REGISTER,
    state: undefined,
});

export class Subject {
    /** Keys, paths or elements that later writes may name again. */
    noted = [];

    /** Any ten seeds in a row have all types. */
    constructor(seed, draw) {
        const [name, type] = TYPES[seed % TYPES.length];
        const [style, styleType] = draw.pick(TYPES.slice(3, 6));
        Object.assign(this, { draw, type: type ?? styleType, isState: !type, crdt: type?.crdt ?? name });
        this.limit = this.isState ? STATE_LIMIT : Infinity;
        this.isClosed = !this.isState && draw.below(4) === 0;
        /** The names of the maps above it, and its own. */
        this.names = Array.from({ length: this.isState ? 0 : draw.pick([1, 1, 2, 4]) }, () => draw.key());
        this.model = structuredClone(this.type.empty);
        const place = `${this.isClosed ? "a closed" : "an open"} channel at depth ${this.names.length}`;
        this.title = this.isState ? `${style} in shared state` : `${name} in ${place}`;
        /** The names of its writes. */
        this.writes = Object.keys(this.type.writes);
        if (this.names.length > 1 && type !== LOG) this.writes.push("deleteAbove");
    }

    value(size) {
        return this.draw.value(Math.min(size, this.limit));
    }

    /** Returns the value in one room. `creator` is the key that a closed channel is named with. */
    async open(room, creator) {
        const { type, names } = this;
        const parents = [this.isClosed ? room.closedChannel("doc", creator) : room.channel("doc")];
        for (const name of names.slice(0, -1)) parents.push(parents.at(-1).map(name));
        const method = this.crdt === "set" && names.length > 1 ? "setAt" : this.crdt;
        const crdt = this.isState ? room.state : parents.at(-1)[method](names.at(-1));
        const target = type.wrap ? await type.wrap(crdt) : crdt;
        const present = type.present ?? ((value) => value);
        return {
            channel: parents[0],
            ready: crdt.ready,
            read: async () => (type.read ? type.read(crdt, target) : present(crdt.value)),
            watch: (listener) =>
                type.watch ? type.watch(crdt, target, listener) : crdt.watch((value) => listener(present(value))),
            watchQuietly: () => (type === CHAIN ? target.on(() => {}) : crdt.watch(() => {})),
            write: (name, size) => {
                if (name !== "deleteAbove") return type.writes[name](this, target, size);
                const depth = 1 + this.draw.below(names.length - 1);
                Object.assign(this, { model: structuredClone(type.empty), noted: [] });
                return parents[depth].delete(names[depth]);
            },
        };
    }

    async check(opened, where) {
        const value = await opened.read();
        // The difference of two large values takes long to print.
        if (!isDeepStrictEqual(value, this.model))
            assert.fail(`${where} has ${describe(value)}, and the model ${describe(this.model)}`);
    }
}

export function describe(value) {
    const text = JSON.stringify(value instanceof Set ? [...value] : value) ?? "";
    return `${text.slice(0, 60)} (${text.length} characters)`;
}
