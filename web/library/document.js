import { Change } from "./change.js";
import { Entries } from "./entries.js";
import { escaped, unescaped } from "./layout.js";
import { Moves } from "./moves.js";
import { Reader } from "./reader.js";
import { Tree } from "./tree.js";
import { copyOf } from "./values.js";
import { origins } from "./version.js";
import { changeTogether } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./entries.js").Write} Write */

/**
 * What the page has made a value of.
 * @typedef {object} Origin
 * @property {{ version: import("./version.js").Version | undefined }} [read] By default, what it has last read.
 * @property {Value} [initial] What it had in place of a missing value.
 */

/**
 * Returns a copy for a write that may have to wait, whose items keep their identities.
 * @param {Value} value
 */
export function heldCopyOf(value) {
    return copyOf(value, (copy, original) => origins.has(original) && origins.set(copy, origins.get(original) ?? ""));
}

/** The contents of a map or of the shared state, which all of the page's ways to read and write it share. */
export class MapDocument {
    tree = new Tree();
    entries = new Entries((changes, isOwn) => this.#apply(changes, isOwn));
    /**
     * The keys that hold another CRDT instead of a value.
     * @type {Set<string>}
     */
    keysWithoutValue = new Set();
    /** @type {Reader[]} */
    #readers = [];
    /** @type {Promise<void> | undefined} */
    #lastWrite;
    #moves = new Moves();
    #store;
    #report;

    /**
     * @param {(writes: Write[]) => Promise<unknown>} store It throws at once if it knows that the writes will fail.
     * @param {() => void} report Is called after each change.
     */
    constructor(store, report) {
        this.#store = store;
        this.#report = report;
    }

    /** @type {(isNested: boolean, readsWhole: boolean) => Reader} */
    addReader(isNested, readsWhole) {
        const reader = new Reader(this.tree, isNested, readsWhole);
        this.#readers.push(reader);
        return reader;
    }

    /**
     * Shows the values at once, and resolves when they are durable.
     * @param {Reader} reader
     * @param {[path: string[], value: Value, origin?: Origin][]} assignments `undefined` deletes.
     * @param {import("./change.js").Manner} manner
     */
    write(reader, assignments, manner = {}) {
        const change = new Change(this.tree, this.entries, manner.isLive ? { ...manner, moves: this.#moves } : manner);
        const results = assignments.map(([path, value, origin]) => {
            const { read, initial } = origin ?? {};
            const [place, seen] = [reader.follow(path), read ? read.version : reader.basisOf(path, value)];
            const basis = seen ?? (initial && change.assignAt(place, seen, initial));
            const result = change.assignAt(place, basis, value);
            if (value === undefined && (path.length > 1 || seen?.children)) this.#deleteCRDTs(path, change);
            return seen === reader.peek(path) ? undefined : result;
        });
        this.#moves.addNotes(change);
        return changeTogether(() => {
            const storing = this.commit(change.writes);
            const { hidden } = this.#moves;
            if (hidden.size === 0 && change.hidden.length > 0) queueMicrotask(() => this.#deleteHidden());
            for (const key of change.returned) hidden.delete(key);
            for (const item of change.hidden) hidden.set(item.key, item);
            for (const [index, [path, value]] of assignments.entries()) {
                reader.noteWrite(path, value, results[index]);
                for (const each of this.#readers)
                    for (const names of [path, path[0].split("/").map(unescaped)]) each.notePresence(names);
            }
            return storing;
        });
    }

    /**
     * Gives each key its value, unless it has one or was given one before.
     * @param {Record<string, Value>} values
     */
    initialize(values) {
        const change = new Change(this.tree, this.entries, { isInitial: true });
        for (const [key, value] of Object.entries(values)) {
            if (value === undefined || change.noteAt(key, "initial")) continue;
            if (!this.tree.top(key, false)) change.assign(key, undefined, value);
            change.note(key, "initial", "true");
        }
        return this.commit(change.writes);
    }

    /**
     * @param {Write[]} writes
     * @returns {Promise<void>}
     */
    commit(writes) {
        // A write that changes nothing relies on the earlier ones.
        if (writes.length === 0) return this.#lastWrite ?? Promise.resolve();
        const storing = changeTogether(() => this.entries.showDuring(this.#store(writes), writes));
        const finish = () => void (this.#lastWrite === storing && (this.#lastWrite = undefined));
        (this.#lastWrite = storing).then(finish, finish);
        return storing;
    }

    async #deleteHidden() {
        const change = new Change(this.tree, this.entries, {});
        for (const [key, item] of this.#moves.hidden) change.assign(key, item, undefined);
        this.#moves.hidden.clear();
        try {
            await this.commit(change.writes);
        } catch {
            // The write that has hidden them has failed too, or keeps them from showing.
        }
    }

    /**
     * A CRDT whose key is the path of a field, such as `map.text("cards/7/body")`, ends with that field or its object.
     * @type {(path: string[], change: Change) => void}
     */
    #deleteCRDTs(path, change) {
        const prefix = `${path.map(escaped).join("/")}/`;
        for (const key of this.keysWithoutValue)
            if (`${key}/`.startsWith(prefix)) change.assign(key, undefined, undefined);
    }

    /**
     * Follows the page's deletion of a key above, after which nothing that it has read is a basis.
     * @type {(deletion: Promise<unknown>, keys: string[]) => void}
     */
    clearDuring(deletion, keys) {
        const { entries } = this;
        const all = [...new Set([...entries.keys(), ...keys])].map((key) => ({ key, seen: entries.get(key) }));
        for (const reader of this.#readers) reader.forget();
        // The caller of the deletion gets its error.
        entries.showDuring(deletion, all).catch(() => {});
    }

    /** Reports a change that no value shows. */
    touch() {
        this.tree.revision++;
        this.#report();
    }

    /** @type {(changes: import("./entries.js").Entry[], isOwn: boolean) => void} */
    #apply(changes, isOwn) {
        if (!isOwn) for (const reader of this.#readers) for (const [key] of changes) reader.keep(key);
        for (const [key, bytes] of changes) this.tree.store(key, bytes);
        this.#report();
    }
}
