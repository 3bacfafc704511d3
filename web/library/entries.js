import { areEqual } from "./values.js";

/**
 * The write of one stored key, with all that the core needs to know of its meaning; see `WriteBasis` there.
 * @typedef {object} Write
 * @property {string} key
 * @property {Uint8Array} [bytes] Without them it deletes.
 * @property {Uint8Array} [seen] What it replaces. Without that it creates.
 * @property {boolean} [initial] Whether it counts only if the key has never had this value.
 * @property {boolean} [isRelative] Whether an equal write of another page is a conflict too.
 */

/** @typedef {[key: string, bytes: Uint8Array | undefined]} Entry */

/** @type {(first?: Uint8Array, second?: Uint8Array) => boolean} */
export function areAlike(first, second) {
    return first && second ? first === second || areEqual(first, second) : first === second;
}

/** @param {Omit<Write, "key">} write */
export function basisOf({ seen, initial, isRelative }) {
    return { seen, initial, nonce: isRelative ? crypto.getRandomValues(new Uint32Array(1))[0] : undefined };
}

/** The stored keys of a map as the page has them: what the core has confirmed, and the pending writes. */
export class Entries {
    /** @type {Map<string, Uint8Array>} */
    #confirmed = new Map();
    /**
     * By key, oldest first.
     * @type {Map<string, Write[]>}
     */
    #pending = new Map();
    /** @type {Map<string, Uint8Array>} */
    #shown = new Map();
    #report;

    /** @param {(changes: Entry[], isOwn: boolean) => void} report `isOwn` is true only while the page writes. */
    constructor(report) {
        this.#report = report;
    }

    /** @param {string} key */
    get(key) {
        return this.#shown.get(key);
    }

    get size() {
        return this.#shown.size;
    }

    keys() {
        return [...this.#shown.keys()];
    }

    /** @param {string} key */
    isBeingDeleted(key) {
        return this.#pending.get(key)?.some(({ bytes }) => !bytes) ?? false;
    }

    /**
     * @param {Entry[]} entries
     * @param {boolean} isComplete Whether other keys are absent.
     */
    confirm(entries, isComplete) {
        const keys = (isComplete ? [...this.#confirmed.keys()] : []).concat(entries.map(([key]) => key));
        if (isComplete) this.#confirmed.clear();
        for (const [key, bytes] of entries) {
            if (bytes) this.#confirmed.set(key, bytes);
            else this.#confirmed.delete(key);
        }
        this.#show(keys, false);
    }

    /**
     * Shows writes until the core has stored or refused them.
     * @param {Promise<unknown>} storing
     * @param {Write[]} writes
     */
    async showDuring(storing, writes) {
        const shown = writes.filter((write) => {
            const pending = this.#pending.get(write.key) ?? [];
            const [isEdit, latest] = [write.bytes && write.seen && !write.initial, this.#latest(write.key)];
            // Only an edit wins over a value that the page has not seen.
            if (!isEdit && !areAlike(write.seen, latest)) return false;
            pending.push(write);
            return this.#pending.set(write.key, pending);
        });
        const keys = shown.map(({ key }) => key);
        this.#show(keys, true);
        try {
            await storing;
        } finally {
            for (const write of shown) this.#settle(write);
            this.#show(keys, false);
        }
    }

    /** @param {Write} write */
    #settle(write) {
        const pending = this.#pending.get(write.key) ?? [];
        const index = pending.indexOf(write);
        if (index >= 0) pending.splice(index, 1);
        if (pending.length === 0) this.#pending.delete(write.key);
    }

    /** @param {string} key */
    #latest(key) {
        const write = this.#pending.get(key)?.at(-1);
        return write ? write.bytes : this.#confirmed.get(key);
    }

    /** @type {(keys: string[], isOwn: boolean) => void} */
    #show(keys, isOwn) {
        /** @type {Entry[]} */
        const changes = [];
        for (const key of keys) {
            const bytes = this.#latest(key);
            if (areAlike(bytes, this.#shown.get(key))) continue;
            if (bytes) this.#shown.set(key, bytes);
            else this.#shown.delete(key);
            changes.push([key, bytes]);
        }
        if (changes.length > 0) this.#report(changes, isOwn);
    }
}
