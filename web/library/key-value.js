import { checkArgument } from "./errors.js";
import { areEqual, checkName, decodeValue, encodeValue } from "./values.js";
import { Watchable } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * A key and its bytes, or `null` to delete it.
 * @typedef {[string, Uint8Array | null]} Assignment
 */

/**
 * Values by key, of which the latest write wins. Own writes show at once, and are undone if they fail.
 * @extends {Watchable<Readonly<Record<string, Value>>>}
 */
export class KeyValue extends Watchable {
    /** @type {Map<string, Uint8Array>} */
    #confirmed = new Map();
    /** @type {Set<Assignment[]>} */
    #pending = new Set();
    /** @type {Map<string, Uint8Array>} */
    #shown = new Map();
    #write;

    /** @param {(assignments: Assignment[]) => Promise<unknown>} write */
    constructor(write) {
        super({});
        this.#write = write;
    }

    /**
     * @param {string} key
     * @returns {Value}
     */
    get(key) {
        return this.#shown.has(key) ? this.value[key] : undefined;
    }

    /** @param {string} key */
    has(key) {
        return this.#shown.has(key);
    }

    keys() {
        return [...this.#shown.keys()].sort();
    }

    /**
     * @param {string} key
     * @param {Value} value
     */
    async set(key, value) {
        checkName(key, "a key");
        await this.#apply([[key, encodeValue(value)]]);
    }

    /** @param {string} key */
    async delete(key) {
        checkName(key, "a key");
        await this.#apply([[key, null]]);
    }

    /**
     * Sets several keys, and deletes those whose value is `undefined`. In a channel this is atomic.
     * @param {Record<string, Value>} values
     */
    async assign(values) {
        await this.#apply(
            Object.entries(values).map(([key, value]) => {
                checkName(key, "a key");
                return [key, value === undefined ? null : encodeValue(value)];
            }),
        );
    }

    /**
     * Watches all values, or with `watch(key, watcher)` the value of one key.
     * @param {string | ((values: Readonly<Record<string, Value>>) => void)} keyOrWatcher
     * @param {(value: Value) => void} [watcher]
     * @returns {() => void} A function that stops it.
     */
    watch(keyOrWatcher, watcher) {
        if (typeof keyOrWatcher !== "string") return super.watch(keyOrWatcher);
        checkArgument(typeof watcher === "function", "watch() takes a function");
        /** @type {Value} */
        let last = Symbol("not yet reported");
        return super.watch((values) => {
            const value = Object.hasOwn(values, keyOrWatcher) ? values[keyOrWatcher] : undefined;
            if (value !== last) watcher((last = value));
        });
    }

    /**
     * @protected
     * @param {Assignment[]} assignments
     * @param {boolean} isComplete Whether other keys are absent.
     */
    confirm(assignments, isComplete) {
        if (isComplete) this.#confirmed.clear();
        assign(this.#confirmed, assignments);
        this.#show();
    }

    /** @param {Assignment[]} assignments */
    async #apply(assignments) {
        if (assignments.length === 0) return;
        const write = this.#write(assignments);
        this.#pending.add(assignments);
        this.#show();
        try {
            await write;
        } finally {
            this.#pending.delete(assignments);
            this.#show();
        }
    }

    /** An unchanged value keeps its identity, so that watchers and React can compare by reference. */
    #show() {
        const [before, after] = [this.#shown, new Map(this.#confirmed)];
        for (const assignments of this.#pending) assign(after, assignments);
        let isChanged = before.size !== after.size;
        const entries = Array.from(after, ([key, bytes]) => {
            const old = before.get(key);
            if (old && (old === bytes || areEqual(old, bytes))) return [key, this.value[key]];
            isChanged = true;
            return [key, decodeValue(bytes)];
        });
        this.#shown = after;
        if (isChanged) this.publish(Object.fromEntries(entries));
    }
}

/**
 * @param {Map<string, Uint8Array>} map
 * @param {Assignment[]} assignments
 */
function assign(map, assignments) {
    for (const [key, bytes] of assignments) {
        if (bytes) map.set(key, bytes);
        else map.delete(key);
    }
}
