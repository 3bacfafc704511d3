// Shared state keeps only the latest write of a key, and not what its writer had seen. So a page that listens for
// conflicts tags each of its writes, and names the tag of another node's write that it replaces.
import { mergeContext } from "./conflicts.js";
import { DELETED } from "./generations.js";
import { randomBytes } from "./keys.js";
import { digestOf, fromUTF8, toHex, toUTF8 } from "./values.js";

/** @typedef {import("./key-value.js").Assignment} Assignment */

const [TAG, SEEN] = [`${DELETED}/~tag/`, `${DELETED}/~seen`];
/** A tag looks like a generation, so that maps hide it. This many of its characters name its writer. */
const WRITER_LENGTH = 8;
/** The milliseconds that the other keys of a write may take to arrive; a guess, many times a usual round trip. */
const ARRIVAL_TIME = 2000;

export class Overwrites {
    isCausal = false;
    /** @type {string[]} */
    names = [];
    /** @type {Map<string, string>} */
    #notes = new Map();
    /**
     * By key: the tag of this node's write, until another node has replaced that.
     * @type {Map<string, string>}
     */
    #own = new Map();

    /** @param {import("./host-client.js").HostClient} host */
    constructor(host) {
        this.host = host;
        host.handle("state", ({ key, value }) => {
            const name = fromUTF8(key);
            if (name.startsWith(TAG) || name.startsWith(SEEN)) this.#notes.set(name, value ? fromUTF8(value) : "");
        });
        host.handle("ready", () => {
            const writer = this.#writer;
            for (const [key, tag] of this.#notes)
                if (key.startsWith(TAG) && tag.startsWith(writer)) this.#own.set(key.slice(TAG.length), tag);
        });
    }

    get #writer() {
        return `~g${digestOf(toUTF8(mergeContext(this.host).id))}`.slice(0, WRITER_LENGTH);
    }

    /**
     * Returns the keys to write with an assignment.
     * @param {Assignment} assignment
     */
    notesFor([key, bytes]) {
        /** @type {Assignment[]} */
        const notes = [];
        const former = this.#notes.get(TAG + key);
        const isTagged = bytes && mergeContext(this.host).report && !key.startsWith(DELETED);
        const tag = isTagged ? this.#writer + toHex(randomBytes(3)) : "";
        if (former && !former.startsWith(this.#writer)) notes.push([seenKey(former, key), toUTF8(former)]);
        if (tag || former) notes.push([TAG + key, tag ? toUTF8(tag) : null]);
        if (tag) this.#own.set(key, tag);
        else this.#own.delete(key);
        return notes;
    }

    /** @param {string} key */
    async hasLost(key) {
        const tag = this.#own.get(key);
        if (!tag) return false;
        this.#own.delete(key);
        // The note is written first, and may itself be replaced during the wait.
        const isSeen = () => this.#notes.get(seenKey(tag, key)) === tag;
        if (isSeen()) return false;
        await this.arrival();
        return !isSeen();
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
