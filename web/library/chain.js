import { checkArgument } from "./errors.js";
import { randomBytes } from "./keys.js";
import { assignments, read } from "./tree.js";
import { checkName, decodeValue, encodeValue, isPlainObject, toHex } from "./values.js";

/** @typedef {import("./key-value.js").KeyValue} KeyValue */
/** @typedef {import("./values.js").Value} Value */

/** The time in this page's latest key, and the number of its earlier keys with that time. */
let [lastTime, count] = [0, 0];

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
     * Replaces the value. Concurrent writes to the fields of a former object end with it.
     * @param {Value} value
     */
    async put(value) {
        checkArgument(value !== undefined, "undefined is not a value; use null or delete()");
        return this.#write(value, false);
    }

    /**
     * Writes these fields, at any depth, and keeps the others.
     * @param {Record<string, Value>} fields
     */
    update(fields) {
        return this.#write(fields, true);
    }

    /**
     * Adds a value under a new key that sorts by time and then by the order of calls, and returns its chain.
     * @param {Value} value
     */
    async set(value) {
        checkArgument(value !== undefined, "undefined is not a value; use null");
        // Nobody else assigns to this key, so the object needs no identity of its own.
        return this.get(nextKey()).#write(value, true);
    }

    delete() {
        return this.#write(undefined, false);
    }

    /** @returns {Promise<Value>} What this device has; `undefined` if nothing. */
    val() {
        return this.#map.readInOrder(() => read(this.#map, this.path));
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
            if (last !== (last = JSON.stringify(value))) listener(value, this.path.at(-1));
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
     * @param {Value} value
     * @param {boolean} merges
     */
    async #write(value, merges) {
        checkArgument(
            this.path.length > 0 || value === undefined || isPlainObject(value),
            "the root of a chain must be an object",
        );
        // The write may have to wait for the stored values, and the caller may change its object meanwhile.
        const copy = copyOf(value);
        await this.#map.assignInOrder(() => assignments(this.#map, this.path, copy, merges));
        return this;
    }
}
