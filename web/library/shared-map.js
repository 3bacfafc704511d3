import { Counter, Log, Register, SharedSet } from "./crdts.js";
import { NOTES } from "./deletions.js";
import { KeyValue } from "./key-value.js";
import { DELETED, isTopKey } from "./layout.js";
import { isNote } from "./legacy-guesses.js";
import { List, SharedText } from "./sequences.js";
import { fromUTF8 } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {[Uint8Array, Uint8Array | null][]} Entries */

/**
 * A map in a channel. Each key has a value, and can also hold a CRDT of every type; `delete` clears all but logs.
 * @template [Item=Value]
 * @extends {KeyValue<Item>}
 */
export class SharedMap extends KeyValue {
    #address;
    /** @type {Entries | undefined} */
    #entries;
    /**
     * Those of earlier libraries, which are in another stream.
     * @type {Entries}
     */
    #notes = [];
    #hasNewNotes = false;

    /** @param {import("./address.js").Address} address */
    constructor(address) {
        super((writes) => this.#store(writes), address.host);
        address.deletions.add(address, ([[before, keys] = [this.current, []]]) => {
            const [former, present] = [Object.entries(before), new Set(this.keys())];
            const kept = former.filter(([key, value]) => this.current[key] === value);
            return {
                hasShrunk: kept.length < former.length || keys.some((/** @type {string} */ key) => !present.has(key)),
                lost: kept.length > 0 ? Object.fromEntries(kept) : undefined,
                remove: () => this.assign(Object.fromEntries(kept.map(([key]) => (this.get(key), [key, undefined])))),
            };
        });
        address.watchDeletion((deletion) => this.clearDuring(deletion));
        this.#address = address;
        address.scope.conflicts?.addMap(address.names, this);
        const fail = (/** @type {Error} */ error) => this.markFailed(error);
        // The core reports in the order of the watches, so the entries of the same edit follow in this task.
        const receiveNotes = (/** @type {Entries} */ notes) => {
            this.#hasNewNotes ||= notes.length + this.#notes.length > 0;
            this.#notes = notes;
            queueMicrotask(() => this.#hasNewNotes && this.#entries && this.#receive(this.#entries));
        };
        address.watch("map", receiveNotes, fail, { stream: DELETED, path: [NOTES + JSON.stringify(address.names)] });
        address.watch("map", (entries) => this.#receive(entries), fail);
    }

    /** @param {import("./entries.js").Write[]} writes */
    #store(writes) {
        /** @type {(write: import("./entries.js").Write) => import("./address.js").Edit} */
        const toEdit = (write, { key, bytes } = write) =>
            bytes || !isTopKey(key)
                ? [[key], "write", bytes, write]
                : [[], "clear", key, write, this.document.keysWithoutValue.has(key)];
        return this.#address.edit(writes.filter(({ key }) => !isNote(key)).map((write) => toEdit(write)));
    }

    /** @param {Entries} entries */
    #receive(entries) {
        const [address, before] = [this.#address, [...this.document.keysWithoutValue]];
        [this.#entries, this.#hasNewNotes] = [entries, false];
        if (address.names.length > 1) address.deletions.note(address, [this.current, before]);
        this.document.keysWithoutValue = new Set(entries.filter(([, bytes]) => !bytes).map(([key]) => fromUTF8(key)));
        const { revision } = this.document.tree;
        this.document.entries.confirm(
            [...this.#notes, ...entries].map(([key, bytes]) => [fromUTF8(key), bytes ?? undefined]),
            true,
        );
        const hasOtherKeys = JSON.stringify([...this.document.keysWithoutValue]) !== JSON.stringify(before);
        if (hasOtherKeys && revision === this.document.tree.revision) this.document.touch();
        this.markLoaded();
    }

    /**
     * Whether a key has a value or holds another CRDT.
     * @param {string} key
     */
    has(key) {
        return super.has(key) || (this.document.keysWithoutValue.has(key) && !this.isBeingDeleted(key));
    }

    /** The keys that have a value or hold another CRDT. */
    keys() {
        const others = [...this.document.keysWithoutValue].filter((key) => !this.isBeingDeleted(key));
        return [...new Set([...super.keys(), ...others])].sort();
    }

    /**
     * @template [Inner=Value]
     * @param {string} key
     * @returns {Register<Inner>}
     */
    register(key) {
        return this.#address.child(Register, "register", key);
    }

    /** @param {string} key */
    counter(key) {
        return this.#address.child(Counter, "counter", key);
    }

    /**
     * The set under a key. The name `set` is taken by the method that writes a value.
     * @template [Inner=Value]
     * @param {string} key
     * @returns {SharedSet<Inner>}
     */
    setAt(key) {
        return this.#address.child(SharedSet, "set", key);
    }

    /**
     * @template [Inner=Value]
     * @param {string} key
     * @returns {Log<Inner>}
     */
    log(key) {
        return this.#address.child(Log, "log", key);
    }

    /**
     * @template [Inner=Value]
     * @param {string} key
     * @returns {List<Inner>}
     */
    list(key) {
        return this.#address.child(List, "list", key);
    }

    /** @param {string} key */
    text(key) {
        return this.#address.child(SharedText, "text", key);
    }

    /**
     * @template [Inner=Value]
     * @param {string} key
     * @returns {SharedMap<Inner>}
     */
    map(key) {
        return this.#address.child(SharedMap, "map", key);
    }
}
