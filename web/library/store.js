import { MeshError, messageOf } from "./errors.js";
import { deriveIdentity, randomBytes } from "./keys.js";

/** Follows the name of a former slot that the tab has released itself, so that there is no handover to wait for. */
export const RELEASED = ":released";

/**
 * A node's key and records. They are kept together, so that a node that loses one returns as a new node.
 * @typedef {object} Store
 * @property {string | undefined} slot The name of the lock that it holds.
 * @property {import("./keys.js").Identity} identity
 * @property {Uint8Array[]} records What was committed before, in order.
 * @property {Uint8Array[][]} others The records of the profile's other slots, unless they were merged before.
 * @property {() => void} noteMerged Is called once all of those are part of its own.
 * @property {string[]} otherKeys Those of the other slots that have keyed data, and that no tab had open.
 * @property {(key: string) => void} noteKeyedData Notes, before any later commit, that data belongs to its key.
 * @property {(record: Uint8Array, replaces: boolean) => Promise<void>} commit Resolves once the record is durable.
 * @property {() => Promise<void>} close
 */

/**
 * A store that keeps nothing.
 * @returns {Promise<Store>}
 */
export async function openMemoryStore() {
    const identity = await deriveIdentity(randomBytes(32));
    return {
        slot: undefined,
        identity,
        records: [],
        others: [],
        noteMerged() {},
        otherKeys: [],
        noteKeyedData() {},
        commit: async () => {},
        close: async () => {},
    };
}

/** @param {any} error */
export function toStoreError(error) {
    if (error instanceof MeshError) return error;
    if (error?.name === "QuotaExceededError" || ["ENOSPC", "EDQUOT", "EFBIG"].includes(error?.code)) {
        return new MeshError(
            "store-full",
            "the storage is full, so only earlier changes were saved; free some space and join again",
        );
    }
    const cause = messageOf(error).replace(/\.$/, "");
    return new MeshError("store-failed", `the storage failed (${cause}); join again, if need be with persist: false`);
}
