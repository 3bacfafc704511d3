import { checkArgument } from "./errors.js";
import { DELETED, escaped, isGeneration, presentedKey, presentedValue, storedKey } from "./generations.js";
import { areEqual, checkName, decodeValue, encodeValue, isPlainObject } from "./values.js";
import { changeTogether, Watchable } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * A key and its bytes, or `null` to delete it.
 * @typedef {[string, Uint8Array | null]} Assignment
 */

/**
 * Each report to watchers copies all entries. Once this many were copied without a pause, which takes about a frame,
 * further writes are reported together.
 */
const REPORT_BUDGET = 50_000;

/**
 * Values by key, of which the latest write wins. Own writes show at once, and are undone if they fail.
 * @template [Item=Value]
 * @extends {Watchable<Readonly<Record<string, Item>>>}
 */
export class KeyValue extends Watchable {
    /** @type {Map<string, Uint8Array>} */
    #confirmed = new Map();
    /**
     * By key: the writes that are on their way, oldest first.
     * @type {Map<string, Set<Assignment>>}
     */
    #pending = new Map();
    /** @type {Map<string, Assignment>} */
    #lastPending = new Map();
    /** @type {Map<string, { bytes: Uint8Array, value: Item }>} */
    #shown = new Map();
    /** @type {Readonly<Record<string, Item>> | undefined} */
    #snapshot;
    /** @type {((key: string, value: Item | undefined) => void)[]} */
    #followers = [];
    #reportCost = 0;
    #isUnreported = false;
    /** Whether a call has waited for the stored values. Until they are loaded, every later write then waits too. */
    #hasWaited = false;
    /** Whether a write has waited for them, because its key may name the field of an object. */
    #isPostponing = false;
    #getStored = (/** @type {string} */ key) => this.#shown.get(key)?.value;
    #write;

    /**
     * @param {(assignments: Assignment[]) => Promise<unknown>} write
     * @param {import("./host-client.js").HostClient} [host] Needed if calls can precede the loading.
     */
    constructor(write, host) {
        super({}, host);
        this.#write = write;
    }

    /** @returns {Readonly<Record<string, Item>>} */
    get value() {
        const entry = (/** @type {string} */ key) => [key, this.get(key)];
        return (this.#snapshot ??= Object.fromEntries(this.#valueKeys().map(entry)));
    }

    /**
     * @param {string} key
     * @returns {Item | undefined}
     */
    get(key) {
        return typeof key === "string" ? presentedValue(this.#getStored(storedKey(key, this.#getStored))) : undefined;
    }

    /** @param {string} key */
    has(key) {
        return this.get(key) !== undefined;
    }

    keys() {
        return this.#valueKeys();
    }

    #valueKeys() {
        return [...this.#shown.keys()].flatMap((key) => presentedKey(key, this.#getStored) ?? []).sort();
    }

    /**
     * @param {string} key
     * @param {Item} value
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
     * @param {Record<string, Item | undefined>} values
     */
    async assign(values) {
        checkArgument(isPlainObject(values), "assign() takes an object");
        await this.#apply(toAssignments(values));
    }

    /**
     * Like `assign`, with stored keys that `make` computes from those that all earlier calls have left.
     * @param {() => Record<string, Value>} make
     */
    async assignInOrder(make) {
        await this.readInOrder(() => this.#applyNow(toAssignments(make())));
    }

    /**
     * Runs `read` on the stored values with all earlier writes, and without any later one.
     * @template Result
     * @param {() => Result | Promise<Result>} read
     */
    readInOrder(read) {
        this.#hasWaited = true;
        return this.inOrder(read);
    }

    /**
     * Calls `follower` for each stored key now, and for each changed key before any watcher.
     * @param {(key: string, value: Item | undefined) => void} follower
     */
    followKeys(follower) {
        this.#followers.push(follower);
        for (const [key, { value }] of this.#shown) follower(key, value);
    }

    /** Is called if the keys hold an object that earlier versions of the library cannot read. */
    noteIdentities() {}

    /**
     * Watches all values, or with `watch(key, watcher)` the value of one key.
     * @param {string | ((values: Readonly<Record<string, Item>>) => void)} keyOrWatcher
     * @param {(value: Item | undefined) => void} [watcher]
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
     * @param {boolean} [isChanged] Whether to tell the watchers even if no value differs.
     */
    confirm(assignments, isComplete, isChanged = false) {
        const keys = (isComplete ? [...this.#confirmed.keys()] : []).concat(assignments.map(([key]) => key));
        if (isComplete) this.#confirmed.clear();
        for (const [key, bytes] of assignments) {
            if (bytes) this.#confirmed.set(key, bytes);
            else this.#confirmed.delete(key);
        }
        this.#show(keys, isChanged);
    }

    /**
     * Whether a key's deletion is on its way to the core.
     * @protected
     * @param {string} key
     */
    isBeingDeleted(key) {
        return [...(this.#pending.get(key) ?? [])].some(([, bytes]) => !bytes);
    }

    /**
     * Follows the deletion of a map key above.
     * @protected
     * @param {Promise<unknown>} deletion
     */
    clearDuring(deletion) {
        if (this.isLoaded) {
            const all = [...new Set([...this.#shown.keys(), ...this.keys()])].map(
                (key) => /** @type {Assignment} */ ([key, null]),
            );
            // The caller of the deletion gets its error.
            this.#showDuring(deletion, all).catch(() => {});
        } else {
            const keys = [...this.#pending.keys()];
            this.#pending.clear();
            this.#lastPending.clear();
            this.#show(keys);
            this.catchUp();
        }
    }

    /** @param {Assignment[]} assignments */
    #apply(assignments) {
        const apply = () => this.#applyNow(assignments.flatMap((assignment) => this.#toStored(assignment)));
        if (this.#hasWaited) return this.inOrder(apply);
        this.#isPostponing ||= assignments.some(([key]) => key.includes("/"));
        if (this.isLoaded || !this.#isPostponing) return apply();
        // Until its turn, it shows under the keys that it names.
        const write = this.inOrder(() =>
            changeTogether(() => {
                const result = apply();
                this.#settleAll(assignments);
                return result;
            }),
        );
        return this.#showDuring(write, assignments);
    }

    /**
     * @param {Assignment} assignment
     * @returns {Assignment[]}
     */
    #toStored([key, bytes]) {
        /** @type {Assignment[]} */
        const result = [];
        /** @type {(id: string, generation: string) => void} */
        const recreate = (id, generation) => void result.push([id, encodeValue(generation)]);
        const stored = storedKey(key, this.#getStored, bytes ? recreate : undefined);
        result.push([stored, bytes]);
        // The CRDTs under a key have no generation.
        if (!bytes && stored !== key) result.push([key, null]);
        const value = bytes?.[0] === "{".charCodeAt(0) ? decodeValue(bytes) : undefined;
        for (const name of isPlainObject(value) ? Object.keys(value) : []) {
            const deletion = `${DELETED}/${storedKey(`${key}/${escaped(name)}`, this.#getStored)}`;
            if (isGeneration(this.#getStored(deletion))) result.push([deletion, null]);
        }
        return result;
    }

    /** @param {Assignment[]} assignments */
    async #applyNow(assignments) {
        if (assignments.length === 0) return;
        await changeTogether(() => this.#showDuring(this.#write(assignments), assignments));
    }

    /**
     * @param {Promise<unknown>} write
     * @param {Assignment[]} assignments
     */
    async #showDuring(write, assignments) {
        for (const assignment of assignments) {
            const [key] = assignment;
            this.#pending.set(key, (this.#pending.get(key) ?? new Set()).add(assignment));
            this.#lastPending.set(key, assignment);
        }
        this.#show(assignments.map(([key]) => key));
        try {
            await write;
        } finally {
            this.#settleAll(assignments);
        }
    }

    /** @param {Assignment[]} assignments */
    #settleAll(assignments) {
        for (const assignment of assignments) this.#settle(assignment);
        this.#show(assignments.map(([key]) => key));
    }

    /** @param {Assignment} assignment */
    #settle(assignment) {
        const [key] = assignment;
        const writes = this.#pending.get(key);
        if (!writes?.delete(assignment) || this.#lastPending.get(key) !== assignment) return;
        const last = [...writes].pop();
        if (last) return void this.#lastPending.set(key, last);
        this.#pending.delete(key);
        this.#lastPending.delete(key);
    }

    /**
     * An unchanged value keeps its identity, so that watchers and React can compare by reference.
     * @param {string[]} keys Those that may have changed.
     */
    #show(keys, isChanged = false) {
        for (const key of keys) {
            const [, bytes] = this.#lastPending.get(key) ?? [key, this.#confirmed.get(key)];
            const old = this.#shown.get(key)?.bytes;
            if (old && bytes ? old === bytes || areEqual(old, bytes) : !old && !bytes) continue;
            if (bytes) this.#shown.set(key, { bytes, value: decodeValue(bytes) });
            else this.#shown.delete(key);
            for (const follower of this.#followers) follower(key, this.#getStored(key));
            isChanged = true;
        }
        if (!isChanged) return;
        this.#snapshot = undefined;
        if (this.isWatched) this.#report();
    }

    #report() {
        if (this.#reportCost === 0) {
            queueMicrotask(() => {
                this.#reportCost = 0;
                if (this.#isUnreported) this.#report();
            });
        }
        this.#isUnreported = this.#reportCost > REPORT_BUDGET;
        if (this.#isUnreported) return;
        this.#reportCost += this.#shown.size + 1;
        this.publish(this.value);
    }
}

/**
 * @param {Record<string, Value>} values
 * @returns {Assignment[]}
 */
function toAssignments(values) {
    return Object.entries(values).map(([key, value]) => {
        checkName(key, "a key");
        return [key, value === undefined ? null : encodeValue(value)];
    });
}
