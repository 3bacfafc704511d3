import { toError } from "./errors.js";
import { decodeValue } from "./values.js";

/**
 * Another node in the room. `name`, `browser` and `hasMedia` are its own claims; the rest is verified or measured.
 * @typedef {object} Peer
 * @property {string} id
 * @property {string} key Its public key, as `mesh keys` prints it.
 * @property {string} name
 * @property {"tab" | "node"} kind Whether it runs this library or is a native node.
 * @property {string | undefined} browser Such as `Firefox 153`.
 * @property {boolean} hasMedia Whether it can receive audio and video.
 * @property {"reader" | "writer" | "member"} role
 * @property {number | undefined} expiry When its pass expires, in milliseconds since 1970.
 * @property {"direct" | "relayed" | "forwarded"} link `relayed` is through TURN, `forwarded` through other peers.
 * @property {string | undefined} via The peer that forwards.
 * @property {number | undefined} roundTrip In milliseconds.
 * @property {import("./errors.js").MeshError | undefined} problem Why it has no link of its own.
 * @property {{ id: string, link: "direct" | "relayed" }[]} neighbours Its links, as it announces them.
 */

/**
 * @param {any} description An element of the core's event `peers`.
 * @returns {Peer}
 */
export function toPeer({ id, key, role, expiry, about, link, via, roundTrip, problem, neighbours }) {
    const { name, browser, media } = decodeValue(about) ?? {};
    return {
        id,
        key,
        name: typeof name === "string" && name ? name : id,
        kind: role === "member" ? "node" : "tab",
        browser: typeof browser === "string" ? browser : undefined,
        hasMedia: media === true,
        role,
        expiry: toMilliseconds(expiry),
        link,
        via: via ?? undefined,
        roundTrip: typeof roundTrip === "number" ? roundTrip / 1000 : undefined,
        problem: problem ? toError(problem) : undefined,
        neighbours: neighbours.map((/** @type {[string, boolean]} */ [id, isRelayed]) => ({
            id,
            link: isRelayed ? "relayed" : "direct",
        })),
    };
}

/** @param {number | null} seconds */
export function toMilliseconds(seconds) {
    return typeof seconds === "number" ? seconds * 1000 : undefined;
}
