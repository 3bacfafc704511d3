// Seeded choices, and values of any size and shape.
import { seededRandom } from "../Tabs/support/random.js";

/** Characters of one to four bytes. */
const ALPHABETS = ["abcdefg", "abcdefg", "abcdeäß", "ab中文😀𠀀"].map((letters) => [...letters]);
const DEPTH = 3;

export class Draw {
    #count = 0;

    constructor(seed) {
        // Neighbouring seeds would begin alike.
        this.below = seededRandom(Math.imul(seed, 0x9e3779b1) ^ (seed << 13));
        this.alphabet = this.pick(ALPHABETS);
        this.keyLength = 5 + this.below(36);
    }

    pick(items) {
        return items[this.below(items.length)];
    }

    /** Leaves some items out, so that the others meet more often. */
    some(items) {
        const kept = this.pick(items);
        return items.filter((item) => item === kept || this.below(2));
    }

    /** From 1 to `limit`, in any order of magnitude. It is the largest of several tries. */
    size(limit, tries = 1) {
        const exponent = Math.max(...Array.from({ length: tries }, () => this.below(1000))) / 999;
        return Math.max(1, Math.floor(limit ** exponent));
    }

    /** A new key, which sorts after the earlier ones. */
    key() {
        return `k${(++this.#count).toString(36).padStart(4, "0")}`.padEnd(this.keyLength, "_");
    }

    /** At least one character, and otherwise at most this many bytes. */
    string(bytes) {
        const word = Array.from({ length: Math.min(Math.ceil(bytes / 4), 101) }, () => this.pick(this.alphabet));
        const text = word.join("");
        return text.repeat(Math.max(1, Math.floor(bytes / Buffer.byteLength(text))));
    }

    /** Few large values or many small ones, each of at most `limit` bytes, that take about `bytes` with their keys. */
    values(bytes, limit = bytes, depth = 0) {
        const overhead = this.keyLength + 12;
        const count = Math.max(this.size(Math.min(bytes / overhead, 5000), 2), Math.ceil(bytes / limit));
        return Array.from({ length: count }, () => this.value(Math.max(1, bytes / count - overhead), depth + 1));
    }

    object(bytes, limit, depth) {
        return Object.fromEntries(this.values(bytes, limit, depth).map((value) => [this.key(), value]));
    }

    value(bytes, depth = 0) {
        const shape = this.below(depth < DEPTH && (depth === 0 || bytes > 100) ? 4 : 2);
        if (shape === 2) return this.values(bytes, bytes, depth);
        if (shape === 3) return this.object(bytes, bytes, depth);
        return shape === 0 && bytes < 100 ? this.pick([true, null, this.below(1e6)]) : this.string(bytes);
    }
}
