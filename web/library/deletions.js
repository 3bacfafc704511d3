// The core deletes of a map key only what it has seen, so a concurrent edit of a CRDT under that key would remain as a
// fragment. A deletion therefore leaves a notice. A node that receives it removes what is left of the content that it
// had, and reports that. What it had not seen belongs to a new value under the same key, and stays.
import { randomBytes } from "./keys.js";
import { DELETED } from "./layout.js";
import { Recent } from "./recent.js";
import { fromUTF8, textOf, toHex } from "./values.js";

/** @typedef {import("./address.js").Address} Address */

/**
 * Takes the changes that a CRDT has noted since before the notice, and tells what is left of its former content.
 * @typedef {(changes: any[]) => { hasShrunk: boolean, lost?: unknown, remove(): Promise<unknown> }} Remnant
 */

/** Precedes the key of a notice in a second key, which the next write of a value under the deleted key clears. */
const VACANT = "vacant";
/** Precedes the names of a map in the key under which earlier libraries have kept its notes. */
export const NOTES = "notes";

export class Deletions {
    /** @type {Map<Address, { remnant: Remnant, isSequence: boolean }>} */
    #members = new Map();
    /**
     * The names that have a member at or under them, as JSON.
     * @type {Set<string>}
     */
    #occupied = new Set();
    /** @type {Map<string, string> | undefined} */
    #notices;
    /**
     * The keys and the values of this page's notices.
     * @type {Set<string>}
     */
    #own = new Set();
    /**
     * A burst of deletions of one key needs one notice.
     * @type {Recent<string, true>}
     */
    #announced = new Recent();
    /**
     * They outlast the microtask in which a notice is handled.
     * @type {Recent<Address, unknown[]>}
     */
    #changes = new Recent((forget) => queueMicrotask(() => queueMicrotask(forget)));

    /**
     * @param {Address} address
     * @param {Remnant} remnant
     * @param {boolean} isSequence Whether it can tell an item from an equal one that was written anew.
     */
    add(address, remnant, isSequence = false) {
        const { host, channel, names } = address;
        if (names.length < 2) return;
        if (this.#occupied.size === 0) {
            const notices = { channel, stream: DELETED, path: [], type: "map" };
            // The member's own watch reports a failure.
            host.watch(
                (call) => ["call", call, "channel.watch", notices],
                (entries) => this.#receive(entries),
            ).catch(() => {});
        }
        this.#members.set(address, { remnant, isSequence });
        for (const key of keysAbove(names)) this.#occupied.add(key);
    }

    /** @type {(address: Address, change: unknown) => void} */
    note(address, change) {
        if (this.#members.has(address)) (this.#changes.get(address) ?? this.#changes.note(address, [])).push(change);
    }

    /**
     * Returns the edits that go with the deletion of a key.
     * @param {string[]} names
     * @param {boolean} holdsCRDT Whether it is known to, even if this page has opened none.
     */
    announce(names, holdsCRDT) {
        const key = JSON.stringify(names);
        if (!holdsCRDT && !this.#occupied.has(key)) return [];
        if (this.#announced.has(key) && this.#own.has(key)) return [];
        this.#announced.note(key, true);
        const id = randomBytes(8);
        this.#own.add(key).add(toHex(id));
        const notices = [key, VACANT + key].map((name) => [DELETED, [name], "write", id]);
        return [...notices, [DELETED, [], "clear", NOTES + key]];
    }

    /**
     * Returns the edits that go with a write to a CRDT.
     * @param {string[]} names
     */
    occupy(names) {
        return keysAbove(names)
            .filter((key) => this.#own.delete(key) || (this.#notices?.has(VACANT + key) ?? true))
            .map((key) => [DELETED, [], "clear", VACANT + key]);
    }

    /** @param {[Uint8Array, Uint8Array | null][]} entries */
    #receive(entries) {
        const former = this.#notices;
        const notices = new Map(entries.map(([key, id]) => [fromUTF8(key), id ? toHex(id) : ""]));
        this.#notices = notices;
        for (const [key, id] of notices) {
            // The CRDTs get their new values in the same task.
            if (former && former.get(key) !== id && !this.#own.has(id) && this.#occupied.has(key))
                queueMicrotask(() => this.#complete(key, id, notices.has(VACANT + key)));
        }
    }

    /** @type {(key: string, id: string, isVacant: boolean) => void} */
    #complete(key, id, isVacant) {
        const remnants = [...this.#members]
            .filter(([{ names }]) => keysAbove(names).includes(key))
            .map(([address, { remnant, isSequence }]) => ({
                address,
                isCertain: isSequence || isVacant,
                ...remnant(this.#changes.get(address) ?? []),
            }));
        // Otherwise this node has made a value of its own under the key, which the other has never had.
        if (!remnants.some(({ hasShrunk }) => hasShrunk)) return;
        for (const { address, isCertain, lost, remove } of remnants) {
            if (isCertain && lost !== undefined) {
                // Each node may have other edits left.
                address.reportLoss(lost, id + address.kind + textOf(lost));
                // A reader cannot remove it, and waits for a writer who does.
                remove().catch(() => {});
            }
            // An edit of a map, or of what was in it, would make a fragment. Any other makes a whole value.
            if (address.kind !== "map" && JSON.stringify(address.names) === key) continue;
            this.#members.delete(address);
            address.end();
        }
    }
}

/**
 * Returns the key of the notice for each map key on the way to a CRDT.
 * @param {string[]} names
 */
function keysAbove(names) {
    return names.slice(1).map((_, index) => JSON.stringify(names.slice(0, index + 2)));
}
