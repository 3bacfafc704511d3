import { Change } from "./change.js";
import { Entries } from "./entries.js";
import { Moves } from "./moves.js";
import { Reader } from "./reader.js";
import { Tree } from "./tree.js";
import { copyOf } from "./values.js";
import { origins } from "./version.js";
import { changeTogether } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./entries.js").Write} Write */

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
     * @param {[path: string[], value: Value, initial?: Value][]} assignments `undefined` deletes. `initial` is what
     *     the page has made the value of, if it has seen none.
     * @param {import("./change.js").Manner} manner
     */
    write(reader, assignments, manner = {}) {
        const change = new Change(this.tree, this.entries, manner);
        const results = assignments.map(([path, value, initial]) => {
            const [place, seen] = [reader.follow(path), reader.basisOf(path, value)];
            const basis = seen ?? (initial && change.assignAt(place, seen, initial));
            const result = change.assignAt(place, basis, value);
            return seen === reader.peek(path) ? undefined : result;
        });
        this.#moves.addNotes(change);
        return changeTogether(() => {
            const storing = this.commit(change.writes);
            for (const [index, [path, value]] of assignments.entries()) reader.noteWrite(path, value, results[index]);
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
