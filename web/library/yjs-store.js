import * as Y from "yjs";
import { callOut, MeshError, messageOf } from "./errors.js";
import { toElements, toPiece, toUpdates } from "./yjs-updates.js";

/** @typedef {import("./yjs-updates.js").StoredUpdate} StoredUpdate */

/** A writer compacts a list with this many updates, as y-indexeddb does. */
const COMPACTION_COUNT = 500;
/** `Y.mergeUpdates` takes quadratic time in the number of updates, so it gets at most this many; a guess. */
const MERGE_WIDTH = 64;

/**
 * Keeps a Yjs document in a list of updates.
 *
 * Invariant: a node deletes an update only after it has stored another that contains it. Channels deliver edits in
 * causal order, so every replica of the list has all that was ever added to it, whoever compacts at the same time.
 */
export class DocumentStore {
    #list;
    #doc;
    #origin;
    #report;
    /**
     * The updates of the list that were offered to the document, and whether it has accepted each.
     * @type {Map<bigint, boolean>}
     */
    #applied = new Map();
    /** @type {Set<Promise<void>>} */
    #writes = new Set();
    #isCompacting = false;
    /** Whether the document may have something that is neither in the list nor on its way there. */
    mayBeAhead;

    /**
     * @param {import("./sequences.js").List} list
     * @param {Y.Doc} doc
     * @param {object} origin That of the transactions which apply the list.
     * @param {(error: MeshError) => void} report
     */
    constructor(list, doc, origin, report) {
        this.#list = list;
        this.#doc = doc;
        this.#origin = origin;
        this.#report = report;
        this.mayBeAhead = doc.store.clients.size > 0;
    }

    /** Applies the list's new updates to the document, in one transaction. */
    load() {
        const updates = toUpdates(this.#list.value);
        const fresh = updates.filter(({ id }) => !this.#applied.has(id));
        this.#applied = new Map(updates.map(({ id }) => [id, this.#applied.get(id) ?? false]));
        if (fresh.length === 0) return;
        // What another provider has delivered too early takes effect in this transaction, and is not in the list.
        if (this.#doc.store.pendingStructs || this.#doc.store.pendingDs) this.mayBeAhead = true;
        /** @type {unknown[]} */
        const failures = [];
        const apply = () => {
            for (const { id, read } of fresh) {
                try {
                    Y.applyUpdate(this.#doc, read());
                    this.#applied.set(id, true);
                } catch (error) {
                    failures.push(error);
                }
            }
        };
        // The application's observers run at the end of the transaction, and may throw.
        callOut(() => Y.transact(this.#doc, apply, this.#origin, false));
        for (const error of failures)
            this.#report(new MeshError("ignored", `Yjs cannot read a stored update: ${messageOf(error)}`));
    }

    /** @param {Uint8Array} update One that the document has. */
    async add(update) {
        const write = this.#append(update);
        this.#writes.add(write);
        try {
            await write;
        } catch (error) {
            this.mayBeAhead = true;
            throw error;
        } finally {
            this.#writes.delete(write);
        }
        if (this.#isCompacting || this.#applied.size < COMPACTION_COUNT) return;
        this.#isCompacting = true;
        // A failure loses nothing, and the next write tries again.
        this.#compact(false)
            .catch(() => {})
            .finally(() => (this.#isCompacting = false));
    }

    /** Resolves once all that the document has is durable. The list must be ready. */
    async flush() {
        const writes = [...this.#writes];
        const missing = this.mayBeAhead ? this.#difference() : undefined;
        this.mayBeAhead = false;
        if (missing) writes.push(this.add(missing));
        await Promise.all(writes);
    }

    /**
     * Deletes the present updates, once a write has stored them elsewhere.
     * @param {Promise<void>} write
     */
    async clearAfter(write) {
        const updates = this.#accepted();
        await write;
        // What stays is applied again at the next start, which changes nothing.
        await this.#delete(updates).catch(() => {});
    }

    /** Replaces the updates that the document has by its state. */
    compact() {
        return this.#compact(true);
    }

    /** @param {boolean} isWhole Whether to write the whole state even if that saves little. */
    async #compact(isWhole) {
        const all = this.#accepted();
        if (all.length < (isWhole ? 1 : COMPACTION_COUNT)) return;
        const small = withoutLargest(all);
        const state = Y.encodeStateAsUpdate(this.#doc);
        // Every peer downloads the result, so the state must halve the list, or cost little more than merging.
        const usesState = isWhole || state.length <= Math.max(sizeOf(all) / 2, sizeOf(small) * 2);
        await this.#append(usesState ? state : merge(small.map(({ read }) => read())));
        await this.#delete(usesState ? all : small);
    }

    #accepted() {
        return toUpdates(this.#list.value).filter(({ id }) => this.#applied.get(id));
    }

    /** @param {Uint8Array} update */
    #append(update) {
        const { id, elements } = toElements(update);
        this.#applied.set(id, true);
        return this.#list.push(...elements);
    }

    /** @param {StoredUpdate[]} updates */
    async #delete(updates) {
        /** @type {Set<bigint | undefined>} */
        const ids = new Set(updates.map(({ id }) => id));
        const isObsolete = this.#list.value.map((element) => ids.has(toPiece(element)?.id));
        const deletions = [];
        // From the end, so that the remaining indices stay valid.
        for (let last = isObsolete.lastIndexOf(true); last >= 0; last = isObsolete.lastIndexOf(true)) {
            const first = isObsolete.lastIndexOf(false, last) + 1;
            deletions.push(this.#list.delete(first, last + 1 - first));
            isObsolete.length = first;
        }
        await Promise.all(deletions);
    }

    /** Returns what the document has beyond the list. State vectors cannot tell, because they ignore deletions. */
    #difference() {
        const stored = new Y.Doc();
        Y.transact(stored, () => this.#accepted().forEach(({ read }) => Y.applyUpdate(stored, read())), null, false);
        const difference = Y.encodeStateAsUpdate(this.#doc, Y.encodeStateVector(stored));
        let isNew = false;
        stored.on("update", () => (isNew = true));
        Y.applyUpdate(stored, difference);
        return isNew ? difference : undefined;
    }
}

/** @param {StoredUpdate[]} updates */
function sizeOf(updates) {
    return updates.reduce((sum, { size }) => sum + size, 0);
}

/**
 * Leaves out each leading update that outweighs all smaller ones, so that a byte is rewritten O(log n) times.
 * @param {StoredUpdate[]} updates
 */
function withoutLargest(updates) {
    const ascending = [...updates].sort((first, second) => first.size - second.size);
    while (ascending.length > 0 && ascending[ascending.length - 1].size > sizeOf(ascending) / 2) ascending.pop();
    return ascending;
}

/**
 * @param {Uint8Array[]} updates
 * @returns {Uint8Array}
 */
function merge(updates) {
    if (updates.length <= MERGE_WIDTH) return Y.mergeUpdates(updates);
    const middle = updates.length >> 1;
    return Y.mergeUpdates([merge(updates.slice(0, middle)), merge(updates.slice(middle))]);
}
