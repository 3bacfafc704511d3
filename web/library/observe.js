import { checkArgument } from "./errors.js";
import { assignments, field, read } from "./tree.js";
import { encodeValue, isPlainObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

const ARRAY_MUTATORS = ["copyWithin", "fill", "pop", "push", "reverse", "shift", "sort", "splice", "unshift"];

/**
 * Returns an object that always has a map's contents, and whose assignments replicate, at any depth. Concurrent writes
 * to different fields are all kept. An array is one value, of which the latest write wins.
 *
 * An assignment has no promise, so a write that fails is undone and becomes an unhandled rejection.
 * @template {object} [State=Record<string, Value>]
 * @param {import("./key-value.js").KeyValue} map A channel's map, or `room.state`.
 * @returns {Promise<State>}
 */
export async function observe(map) {
    checkArgument(typeof map?.assign === "function", "observe() takes a channel's map, or room.state");
    await map.ready;

    /**
     * Calls `change` with a copy of the outermost array on a path, which is then written as a whole.
     * @param {string[]} path
     * @param {(copy: any) => unknown} change Receives the part of the copy at `path`.
     */
    function changeInArray(path, change) {
        const length = path.findIndex((_, index) => Array.isArray(read(map, path.slice(0, index + 1)))) + 1;
        const copy = JSON.parse(JSON.stringify(read(map, path.slice(0, length))));
        const result = change(path.slice(length).reduce(field, copy));
        write(path.slice(0, length), copy);
        return result;
    }

    /** @type {(path: string[], value: Value) => void} */
    function write(path, value) {
        const values = assignments(map, path, value, false);
        // What cannot be stored throws at the assignment.
        for (const leaf of Object.values(values)) if (leaf !== undefined) encodeValue(leaf);
        map.assign(values);
    }

    /** @type {(path: string[], name: string | symbol, value: Value) => boolean} */
    function set(path, name, value) {
        checkArgument(typeof name === "string", "a shared object has no symbol keys");
        if (!path.some((_, index) => Array.isArray(read(map, path.slice(0, index + 1))))) write([...path, name], value);
        else changeInArray(path, (copy) => (value === undefined ? delete copy[name] : (copy[name] = value)));
        return true;
    }

    /** @type {(path: string[]) => any} */
    function view(path) {
        const value = read(map, path);
        const isArray = Array.isArray(value);
        if (!isArray && !isPlainObject(value)) return value;
        const current = () => {
            const now = read(map, path);
            return (isArray ? Array.isArray(now) : isPlainObject(now)) ? now : isArray ? [] : {};
        };
        return new Proxy(isArray ? [] : {}, {
            get(_, name) {
                if (typeof name === "string" && Object.hasOwn(current(), name)) return view([...path, name]);
                if (!isArray || !ARRAY_MUTATORS.includes(String(name))) return Reflect.get(current(), name);
                return (/** @type {unknown[]} */ ...args) => changeInArray(path, (copy) => copy[name](...args));
            },
            set: (_, name, value) => set(path, name, value),
            deleteProperty: (_, name) => set(path, name, undefined),
            defineProperty: () => false,
            has: (_, name) => name in current(),
            ownKeys: () => Reflect.ownKeys(current()),
            getOwnPropertyDescriptor: (_, name) => Reflect.getOwnPropertyDescriptor(current(), name),
        });
    }

    return view([]);
}
