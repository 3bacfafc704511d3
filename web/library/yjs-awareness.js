import { applyAwarenessUpdate, encodeAwarenessUpdate, removeAwarenessStates } from "y-protocols/awareness";
import { MeshError, messageOf } from "./errors.js";

/**
 * Exchanges awareness through a channel's presence. Each node's presence is an awareness update with its own state.
 * @param {import("y-protocols/awareness").Awareness} awareness
 * @param {import("./channel.js").Presence} presence
 * @param {object} origin That of the changes which come from peers.
 * @param {(error: MeshError) => void} report
 * @returns {() => void} A function that stops it, and removes the states on both sides.
 */
export function shareAwareness(awareness, presence, origin, report) {
    /** @type {Readonly<Record<string, any>>} */
    let shown = {};

    /** @param {typeof shown} peers */
    function show(peers) {
        const before = shown;
        shown = peers;
        const remaining = [awareness.clientID, ...clientsOf(peers)];
        const gone = clientsOf(before).filter((client) => !remaining.includes(client));
        removeAwarenessStates(awareness, gone, origin);
        // A peer returns from an outage with the same clock, which would be ignored as old.
        for (const client of gone) awareness.meta.delete(client);
        for (const [peer, update] of Object.entries(peers)) {
            if (update === before[peer] || [undefined, awareness.clientID].includes(clientOf(update))) continue;
            try {
                applyAwarenessUpdate(awareness, update, origin);
            } catch (error) {
                report(new MeshError("ignored", `cannot apply the awareness of ${peer}: ${messageOf(error)}`));
            }
        }
    }

    /** @param {Uint8Array | null} update */
    function announce(update) {
        presence.set(update).catch((error) => error.code === "closed" || report(error));
    }

    /** @param {Record<"added" | "updated" | "removed", number[]>} changes */
    function send({ added, updated, removed }) {
        if (![...added, ...updated, ...removed].includes(awareness.clientID)) return;
        announce(awareness.getLocalState() && encodeAwarenessUpdate(awareness, [awareness.clientID]));
    }

    const stopWatching = presence.watch(show);
    awareness.on("update", send);
    // This also advances the clock from 0, at which peers ignore a state.
    awareness.setLocalState(awareness.getLocalState());
    return () => {
        awareness.off("update", send);
        stopWatching();
        announce(null);
        show({});
    };
}

/** @param {Readonly<Record<string, unknown>>} peers */
function clientsOf(peers) {
    return Object.values(peers).flatMap((update) => clientOf(update) ?? []);
}

/**
 * Returns the client of an update with one state. It begins with that count and the client, as LEB128 numbers.
 * @param {unknown} update
 */
function clientOf(update) {
    if (!(update instanceof Uint8Array) || update[0] !== 1) return undefined;
    const last = update.findIndex((byte, index) => index > 0 && byte < 128);
    return update.subarray(1, last + 1).reduceRight((client, byte) => client * 128 + (byte & 127), 0);
}
