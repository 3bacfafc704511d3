import { heldCopyOf } from "./document.js";
import { checkArgument } from "./errors.js";
import { randomBytes } from "./keys.js";
import { checkName, field, isPlainObject, isSame, toHex } from "./values.js";

/** @typedef {import("./key-value.js").KeyValue} KeyValue */
/** @typedef {import("./values.js").Value} Value */

/** The time in this page's latest key, and the number of its earlier keys with that time. */
let [lastTime, count] = [0, 0];

/** @type {WeakMap<KeyValue, import("./reader.js").Reader>} */
const readers = new WeakMap();

/** Returns a unique key that sorts by time, and after this page's earlier ones whatever the clock does. */
function nextKey() {
    const now = Date.now();
    [lastTime, count] = now > lastTime ? [now, 0] : [lastTime, count + 1];
    return `${lastTime.toString(36)}-${count.toString(36).padStart(6, "0")}${toHex(randomBytes(8))}`;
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
    #reader;

    /**
     * @param {KeyValue} map
     * @param {string[]} path
     */
    constructor(map, path) {
        this.#map = map;
        this.#reader = readers.get(map) ?? map.document.addReader(true, true);
        readers.set(map, this.#reader);
        /** @readonly */
        this.path = path;
    }

    /** @param {string} key */
    get(key) {
        checkName(key, "a key");
        return new Chain(this.#map, [...this.path, key]);
    }

    /**
     * Writes what differs from the value that this page has last read here, so that concurrent changes are kept.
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
        return this.get(nextKey()).#write(value);
    }

    delete() {
        return this.#write(undefined);
    }

    /** @returns {Promise<Value>} What this device has; `undefined` if nothing. */
    val() {
        return this.#map.inTurn(() => this.#reader.read(this.#storedPath())?.copy());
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
        /** @type {import("./version.js").Version | undefined | null} */
        let last = null;
        return this.#map.onChange(() => {
            const [before, version] = [last, this.#reader.read(this.#storedPath())];
            last = version;
            if (before === null || (before !== version && !isSame(before?.content, version?.content)))
                listener(version?.copy(), this.path.at(-1));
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

    /** Returns the path with the id of each item in place of its index, which is empty if there is no such item. */
    #storedPath() {
        /** @type {string[]} */
        const path = [];
        for (const name of this.path) {
            const array = path.length > 0 && /^\d+$/.test(name) ? this.#reader.peek(path)?.opened : undefined;
            path.push(array?.isArray ? ([...array.children.keys()][Number(name)] ?? "") : name);
        }
        return path;
    }

    /**
     * @param {Value} value
     * @param {import("./change.js").Manner} manner
     */
    async #write(value, manner = {}) {
        checkArgument(
            this.path.length > 0 || value === undefined || isPlainObject(value),
            "the root of a chain must be an object",
        );
        const [copy, reader] = [heldCopyOf(value), this.#reader];
        await this.#map.inTurn(() => {
            const path = this.#storedPath();
            if (path.length > 0) return this.#map.document.write(reader, [[path, copy]], manner);
            const former = manner.merges ? [] : (reader.basisOf([], undefined)?.children?.keys() ?? []);
            const names = [...new Set([...former, ...Object.keys(copy ?? {})])];
            return this.#map.document.write(
                reader,
                names.map((name) => [[name], field(copy, name)]),
                manner,
            );
        });
        return this;
    }
}
