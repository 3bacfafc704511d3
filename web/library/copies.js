// Native nodes read no guesses. A tab that has their data therefore stores what the guesses of a key amount to under
// that key. No application has made such a copy, so it gives way to each write that it has replaced unseen.
import { mergeContext } from "./conflicts.js";
import { MeshError } from "./errors.js";
import { Copy, rankOf } from "./guesses.js";

/** @typedef {import("./stored-writes.js").Write} Write */

export class Copies {
    /**
     * The slots that were reported as too large.
     * @type {WeakSet<object>}
     */
    #reported = new WeakSet();
    #resolver;
    #backing;
    #write;
    #lose;

    /**
     * @param {import("./resolver.js").Resolver} resolver
     * @param {import("./key-value.js").Backing} backing
     * @param {(writes: Write[]) => Promise<unknown>} write
     * @param {(entry: import("./guesses.js").Entry) => void} lose
     */
    constructor(resolver, backing, write, lose) {
        this.#resolver = resolver;
        this.#backing = backing;
        this.#write = write;
        this.#lose = lose;
        this.place = backing;
        mergeContext(backing.host).copiers.push(this);
    }

    get isDue() {
        return this.#resolver.uncopied.size > 0;
    }

    /** Is called after the core has reported a change. */
    async review() {
        if (this.isDue) this.#backing.host.tell("uncopied");
        const keys = [...this.#resolver.newCopies];
        this.#resolver.newCopies.clear();
        if (keys.length === 0) return;
        await this.#backing.arrival?.();
        // A reader cannot, and waits for a writer who does.
        await this.#backing.host.track(this.#restoreRivals(keys)).catch(() => {});
    }

    async copy() {
        await this.#restoreRivals([...this.#resolver.copies]);
        const { host, valueLimit } = this.#backing;
        this.#backing.noteNativeSync?.();
        /** @type {Write[]} */
        const writes = [];
        for (const [key, slot] of this.#resolver.uncopied) {
            const { bytes, plain, entries, values } = slot;
            const rank = (plain ? rankOf(entries, plain.bytes) : 0) + values.filter(({ edit }) => edit).length;
            if (bytes && bytes.length <= valueLimit) writes.push([key, new Copy(bytes, rank)]);
            else if (!this.#reported.has(slot))
                host.report(new MeshError("too-large", `the merged value of ${key} is too large for native nodes`));
            this.#reported.add(slot);
        }
        await this.#store(writes);
    }

    /** @param {string[]} keys */
    async #restoreRivals(keys) {
        const { slots } = this.#resolver;
        const copies = keys.map((key) => slots.get(key)?.plain);
        const rivals = await Promise.all(copies.map((copy) => (copy ? this.#backing.rivalsOf(copy.stored) : [])));
        /** @type {Write[]} */
        const writes = [];
        for (const [index, key] of keys.entries()) {
            const [slot, plain] = [slots.get(key), copies[index]];
            if (!plain || slot?.plain !== plain) continue;
            const rank = (/** @type {Uint8Array} */ bytes) => rankOf(slot.entries, bytes);
            const best = [...rivals[index], plain.bytes].reduce((one, next) => (rank(one) > rank(next) ? one : next));
            if (best === plain.bytes) continue;
            writes.push([key, new Copy(best, rank(best), false)]);
            if (rank(plain.bytes) > 0) this.#lose(plain);
        }
        await this.#store(writes);
    }

    /** @param {Write[]} writes */
    async #store(writes) {
        if (writes.length === 0) return;
        mergeContext(this.#backing.host).copyCount++;
        await this.#write(writes);
    }
}
