// Shared state keeps only the latest write of a key, and not what its writer had seen. So a page that listens for
// conflicts tags each of its writes, and names the tag of another node's write that it replaces.
import { mergeContext } from "./conflicts.js";
import { DELETED } from "./generations.js";
import { areEqual, digestOf, fromUTF8, toHex, toUTF8 } from "./values.js";

/** @typedef {import("./key-value.js").Assignment} Assignment */

const [TAG, SEEN] = [`${DELETED}/~tag/`, `${DELETED}/~seen`];
/** A tag looks like a generation, so that maps hide it. This many of its characters name its writer. */
const WRITER_LENGTH = 8;
/** This many more are from the digest of its value, and the last two count that writer's writes of the key. */
const DIGEST_LENGTH = 4;
/** Replaces the writer in the name of a tag whose value a native node or an older tab had already replaced. */
const NOBODY = "~g000000";
/** The milliseconds that the other keys of a write may take to arrive; a guess, many times a usual round trip. */
const ARRIVAL_TIME = 2000;

export class Overwrites {
    isCausal = false;
    scope = "";
    /** The core's limits. */
    keyLimit = 512;
    valueLimit = 24 * 1024;
    /** @type {string[]} */
    names = [];
    /** @type {Map<string, string>} */
    #notes = new Map();
    /** @type {Map<string, Uint8Array>} */
    #values = new Map();
    /**
     * By key: the tag of this node's write, until another node has replaced that.
     * @type {Map<string, string>}
     */
    #own = new Map();
    /**
     * By key: this node's last write, the time by which a native node has it, and how often it has been replaced.
     * @type {Map<string, { bytes: Uint8Array, tag: string, arrival: number, age: number }>}
     */
    #written = new Map();

    /**
     * By key: the last two tags.
     * @type {Map<string, string[]>}
     */
    #tags = new Map();

    /** @param {import("./host-client.js").HostClient} host */
    constructor(host) {
        this.host = host;
        host.handle("state", ({ key, value }) => {
            const name = fromUTF8(key);
            if (name.startsWith(TAG) || name.startsWith(SEEN)) this.#notes.set(name, value ? fromUTF8(value) : "");
            else if (value) this.#values.set(name, value);
            else this.#values.delete(name);
            if (name.startsWith(TAG) && value) this.#noteTag(name.slice(TAG.length), fromUTF8(value));
            const write = this.#written.get(name);
            if (!write) return;
            if (value && areEqual(value, write.bytes)) write.age = 0;
            else if (++write.age > 1 || (!write.tag && performance.now() > write.arrival)) this.#written.delete(name);
        });
        host.handle("ready", () => {
            const writer = this.#writer;
            for (const [key, bytes] of this.#values) {
                const tag = this.#notes.get(TAG + key);
                if (!tag?.startsWith(writer)) continue;
                this.#own.set(key, tag);
                this.#written.set(key, { bytes, tag, arrival: Infinity, age: 0 });
            }
        });
    }

    /** @type {(key: string, tag: string) => void} */
    #noteTag(key, tag) {
        this.#tags.set(key, [...(this.#tags.get(key) ?? []), tag].slice(-2));
    }

    /** @param {string} key */
    async rivalsOf(key) {
        const write = this.#written.get(key);
        if (write?.age !== 1) return [];
        return this.#notes.get(seenKey(write.tag, key))?.endsWith(write.tag.slice(WRITER_LENGTH)) ? [] : [write.bytes];
    }

    noteNativeSync() {
        const arrival = performance.now() + ARRIVAL_TIME;
        for (const write of this.#written.values()) write.arrival = Math.min(write.arrival, arrival);
    }

    get #writer() {
        return `~g${digestOf(toUTF8(mergeContext(this.host).id))}`.slice(0, WRITER_LENGTH);
    }

    /** @type {(key: string, bytes: Uint8Array) => string} */
    #nextTag(key, bytes) {
        const writer = this.#writer;
        const known = this.#tags.get(key)?.filter((tag) => tag.startsWith(writer)).pop();
        const last = this.#own.get(key) ?? known ?? this.#notes.get(seenKey(writer, key));
        return writer + shortDigest(bytes) + toHex(Uint8Array.of(last ? countOf(last) + 1 : 0));
    }

    /**
     * Returns the keys to write with an assignment.
     * @param {Assignment} assignment
     */
    notesFor([key, bytes]) {
        /** @type {Assignment[]} */
        const notes = [];
        const former = this.#notes.get(TAG + key);
        const isTagged = (bytes || this.#values.has(key)) && mergeContext(this.host).report && !key.startsWith(DELETED);
        const tag = isTagged ? this.#nextTag(key, bytes ?? new Uint8Array()) : "";
        if (former && !former.startsWith(this.#writer)) {
            const [value, rest] = [this.#values.get(key), former.slice(WRITER_LENGTH)];
            const isSeen = value && rest.startsWith(shortDigest(value));
            notes.push([seenKey(former, key), toUTF8(isSeen ? former : NOBODY + rest)]);
        }
        if (tag || former) notes.push([TAG + key, tag ? toUTF8(tag) : null]);
        if (tag && bytes) this.#own.set(key, tag);
        else this.#own.delete(key);
        const arrival = mergeContext(this.host).native.has(this.scope) ? performance.now() + ARRIVAL_TIME : Infinity;
        if (bytes) this.#written.set(key, { bytes, tag, arrival, age: -Infinity });
        else this.#written.delete(key);
        return notes;
    }

    /** @type {(key: string, bytes: Uint8Array) => Promise<boolean>} */
    async hasLost(key, bytes) {
        const tag = this.#own.get(key);
        if (!tag) return this.#hasPeerLost(key, bytes);
        this.#own.delete(key);
        // The note is written first, and may itself be replaced during the wait.
        const isSeen = () => this.#notes.get(seenKey(tag, key)) === tag;
        if (isSeen()) return false;
        await this.arrival();
        return !isSeen();
    }

    /**
     * Its writer may never return to report it.
     * @type {(key: string, bytes: Uint8Array) => Promise<boolean>}
     */
    async #hasPeerLost(key, bytes) {
        const tag = this.#tags.get(key)?.find((other) => other.startsWith(shortDigest(bytes), WRITER_LENGTH));
        if (!tag) return false;
        await this.arrival();
        const [latest, seen] = [this.#notes.get(TAG + key), this.#notes.get(seenKey(tag, key))];
        if (!latest || latest.startsWith(tag.slice(0, WRITER_LENGTH))) return false;
        // The counts wrap around.
        return !seen || Int8Array.of(countOf(tag) - countOf(seen))[0] > 0;
    }

    /** @returns {Promise<unknown>} */
    arrival() {
        return new Promise((resolve) => setTimeout(resolve, ARRIVAL_TIME));
    }
}

/** @type {(tag: string, key: string) => string} */
function seenKey(tag, key) {
    return `${SEEN}${tag.slice(0, WRITER_LENGTH)}/${key}`;
}

/** @param {Uint8Array} bytes */
function shortDigest(bytes) {
    return digestOf(bytes).slice(0, DIGEST_LENGTH);
}

/** @param {string} tag */
function countOf(tag) {
    return parseInt(tag.slice(-2), 16);
}
