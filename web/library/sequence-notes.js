// What the core cannot tell of concurrent edits of a text or a list: that they have inserted the same initial content,
// or replaced the same word. Such an edit leaves a note in a log of its channel; see docs/reference/formats.md.
import { Log } from "./crdts.js";
import { List, SharedText } from "./sequences.js";

/**
 * @typedef {object} Note
 * @property {string[]} of The type of the sequence, and its names.
 * @property {string} author
 * @property {string} id
 * @property {any} [seed] Initial content, which lies between the two positions in `ends`.
 * @property {string[]} [ends]
 * @property {boolean} [isFolded] Its author has moved its edits into an earlier copy of that content.
 * @property {[position: string, word: string][]} [words] The first letter of each replaced word, and what replaces it.
 */

export const SEQUENCE_NOTES = "~notes";

export class SequenceNotes {
    #root;
    #log;
    #known = new Set();
    /**
     * By sequence: the notes about its initial content, oldest first.
     * @type {Map<string, Note[]>}
     */
    #seeds = new Map();
    /**
     * By position: the replacements of a word. A letter is deleted only once, so they are concurrent.
     * @type {Map<string, { id: string, word: string }[]>}
     */
    #words = new Map();

    /** @param {import("./address.js").Address} root */
    constructor(root) {
        this.#root = root;
        this.#log = root.child(Log, "log", SEQUENCE_NOTES);
        this.ready = this.#log.ready;
        this.#log.watch((entries) => this.#receive(entries));
    }

    /** @param {string[]} of */
    seedsOf(of) {
        return this.#seeds.get(JSON.stringify(of)) ?? [];
    }

    /** @param {Omit<Note, "author" | "id">} note */
    add(note) {
        return this.#log.append(note);
    }

    /** @param {readonly import("./crdts.js").LogEntry[]} entries */
    #receive(entries) {
        /** @type {Map<string, () => Promise<unknown>>} */
        const repairs = new Map();
        for (const { id, author, value } of entries.filter(({ id }) => !this.#known.has(id))) {
            this.#known.add(id);
            /** @type {Note} */
            const note = { ...value, id, author };
            // Any writer can put anything into the log.
            if (!Array.isArray(note.of) || note.of.length < 2) continue;
            const name = JSON.stringify(note.of);
            if (note.words === undefined) {
                const order = (/** @type {Note} */ other) => entries.findIndex((entry) => entry.id === other.id);
                const seeds = [...this.seedsOf(note.of), note].sort((one, other) => order(one) - order(other));
                this.#seeds.set(name, seeds);
                this.#root.host.tell("seeded", this, name);
                if (seeds.length > 1) repairs.set(name, async () => this.#open(note.of).foldOwnCopy());
            }
            for (const [position, word] of Array.isArray(note.words) ? note.words.filter(Array.isArray) : []) {
                const rivals = [...(this.#words.get(position) ?? []), { id, word: String(word) }];
                this.#words.set(position, rivals);
                if (rivals.length > 1)
                    repairs.set(position, async () => this.#open(note.of).chooseWord(position, rivals));
            }
        }
        for (const repair of repairs.values()) this.#root.host.trackRepair(repair());
    }

    /** @type {(of: string[]) => import("./sequence-repairs.js").SequenceRepairs} */
    #open([type, ...names]) {
        const Type = /** @type {any} */ (type === "text" ? SharedText : List);
        return this.#root.child(Type, type, ...names).repairs;
    }
}
