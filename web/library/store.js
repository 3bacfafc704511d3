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
 * @property {Profile} [profile] Only in a browser.
 * @property {(record: Uint8Array, replaces: boolean) => Promise<void>} commit Resolves once the record is durable.
 * @property {() => Promise<void>} close
 */

/**
 * The last time that a key has put or deleted an object of the vault.
 * @typedef {{ name: string, owner: string, writer: string, time: number }} VaultWrite
 */

/**
 * What a tab takes from the other slots of its browser profile, and what it notes for later tabs.
 * @typedef {object} Profile
 * @property {Uint8Array[][]} others The records of the other slots, unless they were merged before.
 * @property {() => void} noteMerged Is called once all of those are part of its own.
 * @property {string[]} otherKeys Those of the other slots that have keyed data, and that no tab had open.
 * @property {(key: string, isReplica?: boolean) => void} noteKeyedData Notes, before any later commit, that data
 *     belongs to its key.
 * @property {VaultWrite[]} vaultWrites Those of all slots.
 * @property {Map<string, import("./keys.js").KeyPair>} agreementKeys The X25519 key of each of their other writers.
 * @property {(write: VaultWrite) => Promise<unknown>} noteVaultWrite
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
