import { heldCopyOf, MapDocument } from "./document.js";
import { checkArgument } from "./errors.js";
import { isTopKey, unescaped } from "./layout.js";
import { checkName, isContainer, isPlainObject } from "./values.js";
import { changeTogether, Watchable } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * Each report to watchers copies all entries. Once this many were copied without a pause, which takes about a frame,
 * further writes are reported together.
 */
const REPORT_BUDGET = 50_000;

/**
 * Values by key. Own writes show at once, and are undone if they fail.
 * @template [Item=Value]
 * @extends {Watchable<Readonly<Record<string, Item>>>}
 */
export class KeyValue extends Watchable {
    #reader;
    /**
     * By key: the writes that wait for the stored values.
     * @type {Map<string, { value: Item | undefined }>}
     */
    #previews = new Map();
    #reportCost = 0;
    #isUnreported = false;

    /**
     * @param {(writes: import("./entries.js").Write[]) => Promise<unknown>} store
     * @param {import("./host-client.js").HostClient} [host] Needed if calls can precede the loading.
     */
    constructor(store, host) {
        super({}, host);
        /** @readonly */
        this.document = new MapDocument(store, () => this.#report());
        this.#reader = this.document.addReader(false, true);
    }

    /** @returns {Readonly<Record<string, Item>>} */
    get value() {
        if (this.isLoaded) this.#reader.note([], false);
        return this.current;
    }

    /**
     * @protected
     * @returns {Readonly<Record<string, Item>>}
     */
    get current() {
        const values = this.#reader.peek([])?.value;
        if (this.#previews.size === 0) return values;
        const previews = Array.from(this.#previews, ([key, { value }]) => [key, value]);
        const all = Object.entries({ ...values, ...Object.fromEntries(previews) });
        return Object.fromEntries(all.filter(([, value]) => value !== undefined));
    }

    /**
     * @param {string} key A path such as `users/ada/age` names a field of an object of `observe` or `chain`.
     * @returns {Item | undefined}
     */
    get(key) {
        if (typeof key !== "string") return undefined;
        return this.#previews.has(key) ? this.#previews.get(key)?.value : this.#reader.read(this.#pathOf(key))?.value;
    }

    /** @param {string} key */
    has(key) {
        return this.get(key) !== undefined;
    }

    keys() {
        return Object.keys(this.current).sort();
    }

    /**
     * An object or an array is a single value, unless `observe`, `chain`, a hook or `initialize` has stored it.
     * @param {string} key
     * @param {Item} value
     */
    async set(key, value) {
        checkArgument(value !== undefined, "undefined is not a value; use null");
        await this.#write([[key, value]]);
    }

    /** @param {string} key */
    async delete(key) {
        await this.#write([[key, undefined]]);
    }

    /**
     * Sets several keys, and deletes those whose value is `undefined`. In a channel this is atomic.
     * @param {Record<string, Item | undefined>} values
     */
    async assign(values) {
        checkArgument(isPlainObject(values), "assign() takes an object");
        await this.#write(Object.entries(values));
    }

    /**
     * Gives keys their first values. Each appears once, however many devices do this, and never replaces another value
     * or returns after its deletion. For a reader it does nothing.
     * @param {Record<string, Item>} values
     */
    async initialize(values) {
        checkArgument(isPlainObject(values), "initialize() takes an object");
        Object.keys(values).forEach(checkKey);
        const copy = heldCopyOf(values);
        await this.inTurn(() => this.document.initialize(copy)).catch((error) => {
            if (error.code !== "forbidden") throw error;
        });
    }

    /**
     * Like `get`, for `setFrom`.
     * @param {string} key
     */
    versionOf(key) {
        return this.#reader.read(this.#pathOf(key));
    }

    /**
     * Like `set`, but stores containers.
     * @type {(key: string, value: Item, origin: import("./document.js").Origin) => Promise<void>}
     */
    async setFrom(key, value, { read, initial }) {
        checkKey(key);
        checkArgument(value !== undefined, "undefined is not a value; use null");
        const origin = isContainer(value) ? { read, initial: isContainer(initial) ? initial : undefined } : {};
        await this.document.write(this.#reader, [[this.#pathOf(key), heldCopyOf(value), origin]]);
    }

    /**
     * Runs `action` on the stored values with all earlier writes, and without any later one.
     * @template Result
     * @param {() => Result | Promise<Result>} action
     */
    inTurn(action) {
        return this.inOrder(() => changeTogether(action));
    }

    /**
     * Watches all values, or with `watch(key, watcher)` the value of one key.
     * @param {string | ((values: Readonly<Record<string, Item>>) => void)} keyOrWatcher
     * @param {(value: Item | undefined) => void} [watcher]
     * @returns {() => void} A function that stops it.
     */
    watch(keyOrWatcher, watcher) {
        const listener = typeof keyOrWatcher === "string" ? watcher : keyOrWatcher;
        checkArgument(typeof listener === "function", "watch() takes a function");
        /** @type {Value} */
        let last = Symbol("not yet reported");
        return super.watch((values) => {
            if (typeof keyOrWatcher !== "string") return (this.#reader.note([], false), keyOrWatcher(values));
            const value = this.get(keyOrWatcher);
            if (value !== last) watcher?.((last = value));
        });
    }

    /**
     * Like `watch`, for code that reads by itself.
     * @param {() => void} listener
     */
    onChange(listener) {
        return super.watch(() => listener());
    }

    /**
     * @protected
     * @param {string} key
     */
    isBeingDeleted(key) {
        const preview = this.#previews.get(key);
        return preview ? preview.value === undefined : this.document.entries.isBeingDeleted(key);
    }

    /**
     * Follows the deletion of a map key above.
     * @protected
     * @param {Promise<unknown>} deletion
     */
    clearDuring(deletion) {
        const clear = () => this.document.clearDuring(deletion, this.keys());
        this.#previews.clear();
        if (this.isLoaded) clear();
        else this.catchUp(clear);
    }

    #report() {
        if (!this.isWatched) return;
        if (this.#reportCost === 0) {
            queueMicrotask(() => {
                this.#reportCost = 0;
                if (this.#isUnreported) this.#report();
            });
        }
        this.#isUnreported = this.#reportCost > REPORT_BUDGET;
        if (this.#isUnreported) return;
        this.#reportCost += this.document.entries.size + 1;
        this.publish(this.current);
    }

    /** @param {string} key */
    #pathOf(key) {
        const [first, ...names] = key.split("/");
        const isField = names.length > 0 && !this.#reader.peek([key]) && this.document.tree.hasFields(first);
        return isField ? [first, ...names.map(unescaped)] : [key];
    }

    /** @param {[string, Item | undefined][]} assignments */
    #write(assignments) {
        const copies = assignments.map(([key, value]) => (checkKey(key), { key, value: heldCopyOf(value) }));
        if (!this.isLoaded) for (const copy of copies) this.#previews.set(copy.key, copy);
        const forget = () =>
            copies.forEach((copy) => this.#previews.get(copy.key) === copy && this.#previews.delete(copy.key));
        return this.inTurn(() => {
            forget();
            return this.document.write(
                this.#reader,
                copies.map(({ key, value }) => [this.#pathOf(key), value]),
                { isSingle: true },
            );
        }).finally(forget);
    }
}

/** @param {string} key */
function checkKey(key) {
    checkName(key, "a key");
    checkArgument(isTopKey(key), `the key "${key}" has a form that is reserved for the parts of objects and arrays`);
}
