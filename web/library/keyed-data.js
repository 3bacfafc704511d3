// A role in a closed channel and the ownership of a vault object belong to a key, so other tabs can only read those.

/** @typedef {import("./core.js").Item} Item */

/** The closed channel without members, in which a tab stores what must not leave its device. */
export const LOCAL_CHANNEL = "~local";
const SAVING = ["vault.put", "vault.grant", "raft.create", "channel.assign"];

/** @param {Item} item An input of the core. */
export function usesClosedChannel([name, , , args]) {
    return name === "call" && Array.isArray(args?.channel) && args.channel[0] !== LOCAL_CHANNEL;
}

/** @param {Item} item An input of the core. */
export function savesKeyedData([name, , method, args]) {
    return name === "call" && (SAVING.includes(method) || (method === "channel.edit" && Array.isArray(args.channel)));
}

/** @param {string[]} keys */
export function describeOtherKeys(keys) {
    const advice = "their closed channels have one of room.otherKeys as creator or member; to edit, join with that key";
    return { peer: null, code: "other-keys", message: `${keys.length} other tab(s) had keys of their own; ${advice}` };
}
