// The whole library, for Node.js. Its timers are never throttled, so the core runs on the calling thread.
import { webcrypto } from "node:crypto";
import { readFile } from "node:fs/promises";
import { checkArgument, checkedOptions, MeshError, messageOf } from "./errors.js";
import { eraseFileStore, openFileStore } from "./file-store.js";
import { Host } from "./host.js";
import { Room } from "./room.js";
import { checkOptions, eraseSession, startSession } from "./session.js";

export { chain, checkIceServers, environment, MeshError, observe, Room } from "./index.js";

// Node.js 18 has WebCrypto, but not as a global.
globalThis.crypto ??= /** @type {any} */ (webcrypto);

/**
 * Joins a room. It resolves once the stored data is loaded, and waits for neither the hub nor peers.
 * @param {string | URL} link
 * @param {import("./session.js").JoinOptions} [options]
 * @returns {Promise<Room>}
 */
export async function join(link, options = {}) {
    checkOptions(link, options);
    const { folder = "", persist = true, WebSocket = globalThis.WebSocket, wasm } = options;
    checkArgument(
        !persist || (typeof folder === "string" && folder),
        "in Node.js, join() needs a folder for the data, or persist: false",
    );
    checkArgument(options.key === undefined, "in Node.js, the folder decides the key");
    if (!WebSocket && (options.signalling ?? "hub") === "hub")
        throw new MeshError(
            "no-websocket",
            "this Node.js has no WebSocket; pass that of the package ws as the option WebSocket",
        );
    const platform = { ...startHost(folder, WebSocket, wasm), formerSlots: [], hasMedia: false };
    return startSession(link, options, platform, (session) => new Room(session));
}

/**
 * Deletes a room's key and data from a folder. It fails if a program has the room open.
 * @param {string | URL} link
 * @param {Pick<import("./session.js").JoinOptions, "folder" | "wasm">} [options]
 */
export async function erase(link, options = {}) {
    const { folder, wasm } = checkedOptions(options, "erase", ["folder", "wasm"]);
    checkArgument(typeof folder === "string" && folder, "in Node.js, erase() needs the folder of the data");
    await eraseSession(link, () => startHost(folder, globalThis.WebSocket, wasm));
}

/** Files are never evicted. */
export async function requestPersistence() {
    return true;
}

/**
 * @param {string} folder
 * @param {typeof globalThis.WebSocket} WebSocket
 * @param {string | URL} wasm
 */
function startHost(folder, WebSocket, wasm = new URL("./room.wasm", import.meta.url)) {
    /** @type {(items: import("./core.js").Item[]) => void} */
    let toPage = () => {};
    const host = new Host({
        post: (items) => setImmediate(toPage, items),
        openStore: (room) => openFileStore(folder, room),
        eraseStore: (room) => eraseFileStore(folder, room),
        WebSocket,
    });
    /** @type {import("./host-client.js").Port} */
    const port = {
        start: (receive) => (toPage = receive),
        post: (items) => setImmediate(() => host.receive(items)),
        transfer: () => false,
        close: () => {},
    };
    const module = readFile(wasm)
        .then((bytes) => WebAssembly.compile(bytes))
        .catch((error) => {
            throw new MeshError("load-failed", `cannot load ${wasm}: ${messageOf(error)}`);
        });
    return { port, module };
}
