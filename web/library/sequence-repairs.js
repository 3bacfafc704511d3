import { randomBytes } from "./keys.js";
import { fromSplices, toSplices, transform } from "./operations.js";
import { listDifference, wordDifference } from "./text-diff.js";
import { isRepeated, mergeChanges } from "./text-merge.js";
import { decodeValue, encodeValue, fromHex, isSame, toHex } from "./values.js";

/** @typedef {import("./operations.js").Splice} Splice */

/**
 * What the repairs need of a sequence. Its indices count the marks of a list.
 * @typedef {object} Access
 * @property {Promise<void>} ready
 * @property {() => any} elements The same until they change.
 * @property {(index: number) => Promise<string>} position
 * @property {(position: string) => Promise<number | undefined>} locate
 * @property {(splices: Splice[]) => Promise<void>} apply
 */

/** The most words of one edit that are noted, and the most characters of a replacement. */
const [WORD_COUNT, WORD_LENGTH] = [1000, 200];

/** Notes the edits of a text or a list that must not simply be put side by side, and repairs what comes of two. */
export class SequenceRepairs {
    #address;
    #access;
    #of;
    #folding = Promise.resolve();
    #hasFolded = false;
    /** Whether this page has stored initial content, even if its note is still on its way. */
    #hasSeeded = false;

    /**
     * @param {import("./address.js").Address} address
     * @param {Access} access
     */
    constructor(address, access) {
        this.#address = address;
        this.#access = access;
        this.#of = [address.kind, ...address.names];
    }

    get #notes() {
        return /** @type {import("./sequence-notes.js").SequenceNotes} */ (this.#address.scope.notes);
    }

    /** Whether any device is known to have stored initial content. */
    get isSeeded() {
        return this.#hasSeeded || this.#notes.seedsOf(this.#of).length > 0;
    }

    /** @param {() => void} listener Is called when a note about initial content arrives. */
    onSeeded(listener) {
        const own = JSON.stringify(this.#of);
        return this.#address.host.handle(
            "seeded",
            (notes, name) => notes === this.#notes && name === own && listener(),
        );
    }

    /** Notes that all elements are initial content, which this page has just inserted. */
    async noteSeed(elements = this.#access.elements()) {
        this.#hasSeeded = true;
        const ends = await Promise.all([1, elements.length].map(this.#access.position));
        const seed = typeof elements === "string" ? elements : elements.map(keyOf);
        await this.#notes.add({ of: this.#of, seed, ends });
    }

    /**
     * Notes the words that an edit is about to replace, or to delete with a blank.
     * @param {Splice[]} splices
     */
    noteWords(splices) {
        const before = this.#access.elements();
        /** @type {[index: number, word: string][]} */
        const starts = [];
        let growth = 0;
        for (const { index, removed, inserted } of splices) {
            const old = before.slice(index - growth, index - growth + Math.min(removed, WORD_COUNT));
            const counts = starts.length < WORD_COUNT && (inserted || /\s/.test(old));
            for (const match of counts ? old.matchAll(/(?<!\S)\S/gu) : [])
                starts.push([index - growth + match.index + match[0].length, inserted.slice(0, WORD_LENGTH)]);
            growth += inserted.length - removed;
        }
        if (starts.length === 0) return undefined;
        const words = starts.map(
            async ([index, word]) => /** @type {[string, string]} */ ([await this.#access.position(index), word]),
        );
        return Promise.all(words).then((words) => this.#notes.add({ of: this.#of, words }));
    }

    /**
     * Keeps the deletion of a word, or else one of its replacements, and stores the others as conflicts.
     * @param {string} position
     * @param {{ id: string, word: string }[]} rivals
     */
    async chooseWord(position, rivals) {
        await this.#access.ready;
        const sorted = [...rivals].sort((one, other) => (one.id < other.id ? 1 : -1));
        const winner = sorted.find(({ word }) => !word) ?? sorted[0];
        const losers = sorted.filter((rival) => rival !== winner && rival.word);
        const areNew = await Promise.all(
            losers.map(({ id, word }) =>
                this.#address.reportLoss(isRepeated(word, winner.word) ? undefined : word, id + word),
            ),
        );
        if (!areNew.includes(true)) return;
        const open = [winner, ...losers.filter((_, index) => areNew[index])].filter(({ word }) => word);
        // The replacements stand side by side before the deleted word, unless somebody has edited them since.
        let end = await this.#access.locate(position);
        const text = this.#access.elements();
        /** @type {Splice[]} */
        const removals = [];
        for (open.sort((one, other) => other.word.length - one.word.length); open.length > 0; ) {
            const [rival] = open.filter(({ word }) => end !== undefined && text.endsWith(word, end));
            if (!rival || end === undefined) return;
            open.splice(open.indexOf(rival), 1);
            end -= rival.word.length;
            if (rival !== winner) removals.push({ index: end, removed: rival.word.length, inserted: "" });
        }
        await Promise.all(removals.map((removal) => this.#access.apply([removal])));
    }

    /** @param {string[]} words Replacements that only this page knows of. */
    async reportLost(words) {
        await Promise.all(words.map((word) => this.#address.reportLoss(word, toHex(randomBytes(8)))));
    }

    /** If another device has stored the same initial content earlier, moves this one's edits into that copy. */
    foldOwnCopy() {
        return (this.#folding = this.#folding.catch(() => {}).then(() => this.#fold()));
    }

    async #fold() {
        await this.#access.ready;
        const [notes, { id }] = [this.#notes.seedsOf(this.#of), this.#address.host];
        const own = notes.find(({ author, seed }) => author === id && seed);
        if (!own?.ends || this.#hasFolded || notes.some(({ author, isFolded }) => author === id && isFolded)) return;
        if (notes.find(({ seed }) => isSame(seed, own.seed)) === own) return;
        let [elements, start, end] = /** @type {[any, number, number]} */ ([undefined, 0, 0]);
        while (elements !== this.#access.elements()) {
            elements = this.#access.elements();
            [start, end] = await this.#findCopy(own.ends, elements.length);
        }
        const seed =
            typeof own.seed === "string"
                ? own.seed
                : own.seed.map((/** @type {string} */ key) => decodeValue(fromHex(key)));
        /** @param {any} edited */
        const changes = (edited) => fromSplices(listDifference(seed, edited, keyOf));
        const [copy, others] = [elements.slice(start, end), elements.slice(0, start).concat(elements.slice(end))];
        const { splices: edits, lost } =
            typeof seed === "string"
                ? mergeChanges(seed, wordDifference(seed, copy), others)
                : { splices: toSplices(transform(changes(copy), changes(others), false)), lost: [] };
        this.#hasFolded = true;
        await Promise.all([
            this.#notes.add({ of: this.#of, isFolded: true }),
            this.reportLost(lost),
            this.#access.apply([{ index: start, removed: end - start, inserted: "" }]),
            this.#access.apply(edits),
        ]);
    }

    /**
     * Returns the range of this device's copy, with what it has inserted before and after that.
     * @type {(ends: string[], length: number) => Promise<number[]>}
     */
    async #findCopy(ends, length) {
        const [first = 0, last = 0] = await Promise.all(ends.map(this.#access.locate));
        const isOwn = async (/** @type {number} */ index) =>
            (await this.#access.position(index + 1)).startsWith(`${this.#address.host.id}:`);
        /** @type {(low: number, high: number, wanted: boolean) => Promise<number>} */
        async function search(low, high, wanted) {
            while (low < high) {
                const middle = (low + high) >> 1;
                if ((await isOwn(middle)) === wanted) high = middle;
                else low = middle + 1;
            }
            return low;
        }
        return [await search(0, first, true), await search(last, length, false)];
    }
}

/** @param {import("./values.js").Value} element */
function keyOf(element) {
    return toHex(encodeValue(element));
}
