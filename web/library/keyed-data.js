// Closed channels, the vault and the role of a replica belong to a key, so no other tab's database can merge them.

/** @typedef {import("./core.js").Item} Item */

const SAVING = ["vault.put", "vault.grant", "storage.create", "raft.create", "channel.assign"];

/**
 * Whether an input of the core concerns data that belongs to the node's key.
 * @param {Item} item
 */
export function usesKeyedData([name, , method, args]) {
    return name === "call" && (SAVING.includes(method) || method.startsWith("vault.") || Array.isArray(args?.channel));
}

/**
 * Whether such an input saves something.
 * @param {Item} item
 */
export function savesKeyedData([, , method]) {
    return SAVING.includes(method) || method === "channel.edit";
}

/** @param {string[]} keys */
export function describeOtherKeys(keys) {
    const advice = "open it by joining with the option key, which takes one of room.otherKeys";
    const message = `${keys.length} other tab(s) saved closed channels or vault data under their own key; ${advice}`;
    return { peer: null, code: "other-keys", message };
}
