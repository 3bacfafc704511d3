// The whole library, for browsers.
import { eraseInBrowser, joinInBrowser } from "./browser.js";
import { Room } from "./room.js";

export { chain } from "./chain.js";
export { requestPersistence } from "./browser.js";
export { environment } from "./environment.js";
export { MeshError } from "./errors.js";
export { checkIceServers } from "./ice-servers.js";
export * from "./types.js";
export { observe } from "./observe.js";
export { Room };

/** @typedef {import("./chain.js").Chain} Chain */
/** @typedef {import("./media.js").MediaStatus} MediaStatus */
/** @typedef {import("./services.js").SharedState} SharedState */
/** @typedef {import("./messages.js").MessageDetails} MessageDetails */
/** @typedef {import("./raft.js").StateMachine} StateMachine */
/** @typedef {import("./vault.js").VaultEntry} VaultEntry */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./messages.js").Topic<Item>} Topic
 */

const wasm = () => new URL("./room.wasm", import.meta.url);

/**
 * Joins a room. It resolves once the stored data is loaded, and waits for neither the hub nor peers.
 * @param {string | URL} link
 * @param {import("./session.js").JoinOptions} [options]
 * @returns {Promise<Room>}
 */
export function join(link, options = {}) {
    return joinInBrowser(link, options, { wasm, hasMedia: true }, (session) => new Room(session));
}

/**
 * Deletes a room's keys and data from this browser profile. It fails if a tab has the room open.
 * @param {string | URL} link
 * @param {Pick<import("./session.js").JoinOptions, "folder" | "wasm">} [options]
 */
export function erase(link, options = {}) {
    return eraseInBrowser(link, options, wasm);
}
