import { checkArgument } from "./errors.js";
import { randomBytes } from "./keys.js";
import { Recent } from "./recent.js";
import { assignments, read } from "./tree.js";
import { checkName, decodeValue, encodeValue, isPlainObject, toHex } from "./values.js";

/** @typedef {import("./key-value.js").KeyValue} KeyValue */
/** @typedef {import("./values.js").Value} Value */

/** The time in this page's latest key, and the number of its earlier keys with that time. */
let [lastTime, count] = [0, 0];

/**
 * For each map: the paths that the program has read in this task, as JSON, and whether they had a value.
 * @type {WeakMap<KeyValue, Recent<string, boolean>>}
 */
const reads = new WeakMap();
/**
 * The path of each object that a chain has handed out, as JSON.
 * @type {WeakMap<object, string>}
 */
const origins = new WeakMap();

/** Returns a unique key that sorts by time, and after this page's earlier ones whatever the clock does. */
function nextKey() {
    const now = Date.now();
    [lastTime, count] = now > lastTime ? [now, 0] : [lastTime, count + 1];
    return `${lastTime.toString(36)}-${count.toString(36).padStart(6, "0")}${toHex(randomBytes(8))}`;
}

/** @type {(value: Value) => Value} */
function copyOf(value) {
    if (!isPlainObject(value)) return value === undefined ? value : decodeValue(encodeValue(value));
    return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, copyOf(inner)]));
}

/**
 * Returns the root of a tree that is navigated as in GUN: `chain(map).get("users").get("ada").put({ age: 36 })`.
 * It has the same layout as `observe`.
 * @param {KeyValue} map A channel's map, or `room.state`.
 */
export function chain(map) {
    checkArgument(typeof map?.assign === "function", "chain() takes a channel's map, or room.state");
    return new Chain(map, []);
}

/** A path in a tree of shared values. */
export class Chain {
    #map;

    /**
     * @param {KeyValue} map
     * @param {string[]} path
     */
    constructor(map, path) {
        this.#map = map;
        /** @readonly */
        this.path = path;
    }

    /** @param {string} key */
    get(key) {
        checkName(key, "a key");
        return new Chain(this.#map, [...this.path, key]);
    }

    /**
     * Replaces the value. Concurrent writes to the fields of a former object end with it, unless the value is a changed
     * copy of that. Right after a read has found nothing, the value is a default, which replaces nothing at peers.
     * @param {Value} value
     */
    async put(value) {
        checkArgument(value !== undefined, "undefined is not a value; use null or delete()");
        return this.#write(value);
    }

    /**
     * Writes these fields, at any depth, and keeps the others.
     * @param {Record<string, Value>} fields
     */
    update(fields) {
        return this.#write(fields, { merges: true });
    }

    /**
     * Adds a value under a new key that sorts by time and then by the order of calls, and returns its chain.
     * @param {Value} value
     */
    async set(value) {
        checkArgument(value !== undefined, "undefined is not a value; use null");
        // Nobody else assigns to this key, so the object needs no identity of its own.
        return this.get(nextKey()).#write(value, { isUnique: true });
    }

    delete() {
        return this.#write(undefined);
    }

    /** @returns {Promise<Value>} What this device has; `undefined` if nothing. */
    val() {
        return this.#map.readInOrder(() => this.#handOut(read(this.#map, this.path)));
    }

    async exists() {
        return (await this.val()) !== undefined;
    }

    async keys() {
        const value = await this.val();
        return isPlainObject(value) ? Object.keys(value) : [];
    }

    /**
     * Calls `listener` with the current value and after every change.
     * @param {(value: Value, key: string | undefined) => void} listener
     * @returns {() => void} A function that stops it.
     */
    on(listener) {
        /** @type {string | undefined | null} */
        let last = null;
        return this.#map.watch(() => {
            const value = read(this.#map, this.path);
            if (last === (last = JSON.stringify(value))) return;
            listener(this.#handOut(value), this.path.at(-1));
            reads.get(this.#map)?.delete(JSON.stringify(this.path));
        });
    }

    /**
     * Like `val`, with an optional listener.
     * @param {(value: Value, key: string | undefined) => void} [listener]
     */
    async once(listener) {
        const value = await this.val();
        listener?.(value, this.path.at(-1));
        return value;
    }

    /** Iterates: `map().on(listener)` reports each field now and when it changes, and a deleted one as `undefined`. */
    map() {
        return {
            /** @param {(value: Value, key: string) => void} listener */
            on: (listener) => {
                /** @type {Map<string, Value>} */
                let before = new Map();
                return this.on((value) => {
                    const [old, fields] = [before, new Map(Object.entries(isPlainObject(value) ? value : {}))];
                    before = fields;
                    for (const key of new Set([...old.keys(), ...fields.keys()])) {
                        if (JSON.stringify(old.get(key)) !== JSON.stringify(fields.get(key)))
                            listener(fields.get(key), key);
                    }
                });
            },
        };
    }

    /**
     * Returns this chain with properties in place of `get`, as in `root.proxy().users.ada.put(…)`.
     * @returns {any}
     */
    proxy() {
        return new Proxy(this, {
            get: (_, name) => {
                if (typeof name === "string" && name !== "then" && !(name in this)) return this.get(name).proxy();
                const member = Reflect.get(this, name);
                return typeof member === "function" ? member.bind(this) : member;
            },
        });
    }

    /**
     * Notes a read, and returns a copy, so that what the program changes in it shows as a difference when it is saved.
     * @param {Value} value
     */
    #handOut(value) {
        const recent = reads.get(this.#map) ?? new Recent((forget) => setTimeout(forget));
        const copy = structuredClone(value);
        reads.set(this.#map, recent);
        recent.delete(JSON.stringify(this.path));
        recent.note(JSON.stringify(this.path), value !== undefined);
        for (const [object, path] of this.#objectsOf(copy)) origins.set(object, path);
        return copy;
    }

    /**
     * Returns an object and those in its fields, with the paths that they have here.
     * @param {Value} value
     * @returns {[object, string][]}
     */
    #objectsOf(value) {
        if (!isPlainObject(value)) return [];
        return [[value], ...Object.entries(value).map((entry) => entry.reverse())]
            .filter(([inner]) => inner && typeof inner === "object")
            .map(([inner, ...name]) => [inner, JSON.stringify([...this.path, ...name])]);
    }

    /**
     * @param {Value} value
     * @param {import("./tree.js").Manner} manner
     */
    async #write(value, manner = {}) {
        checkArgument(
            this.path.length > 0 || value === undefined || isPlainObject(value),
            "the root of a chain must be an object",
        );
        // The write may have to wait for the stored values, and the caller may change its object meanwhile.
        const copy = copyOf(value);
        const [recent, path] = [reads.get(this.#map), JSON.stringify(this.path)];
        // The program may have looked for this field in its object.
        manner.isGuess =
            recent?.has(path) || [...(recent?.keys() ?? [])].pop() === JSON.stringify(this.path.slice(0, -1));
        if (this.#objectsOf(value).some(([object, place]) => origins.get(object) === place)) manner.source = "copied";
        else if (recent?.get(path)) manner.source = "read";
        recent?.delete(path);
        await this.#map.assignInOrder(() => assignments(this.#map, this.path, copy, manner));
        return this;
    }
}
