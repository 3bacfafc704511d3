// The small build: peers and channels. `index.js` has everything.
import { eraseInBrowser, joinInBrowser } from "./browser.js";
import { ChannelRoom } from "./channel-room.js";

export { requestPersistence } from "./browser.js";
export { environment } from "./environment.js";
export { MeshError } from "./errors.js";
export { checkIceServers } from "./ice-servers.js";
export * from "./types.js";

const wasm = () => new URL("./channels.wasm", import.meta.url);

/**
 * Joins a room. It resolves once the stored data is loaded, and waits for neither the hub nor peers.
 * @param {string | URL} link
 * @param {import("./session.js").JoinOptions} [options]
 * @returns {Promise<ChannelRoom>}
 */
export function join(link, options = {}) {
    return joinInBrowser(link, options, { wasm, hasMedia: false }, (session) => new ChannelRoom(session));
}

/**
 * Deletes a room's keys and data from this browser profile. It fails if a tab has the room open.
 * @param {string | URL} link
 * @param {Pick<import("./session.js").JoinOptions, "folder" | "wasm">} [options]
 */
export function erase(link, options = {}) {
    return eraseInBrowser(link, options, wasm);
}
