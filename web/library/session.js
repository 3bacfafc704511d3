import { Connections } from "./connections.js";
import { environment } from "./environment.js";
import { checkArgument, checkedOptions, MeshError, toError, toFailure } from "./errors.js";
import { HostClient } from "./host-client.js";
import { toUTF8 } from "./values.js";

/**
 * @typedef {object} JoinOptions
 * @property {string} [name] What peers see; at most 100 characters. Default: the id.
 * @property {RTCIceServer[]} [iceServers] STUN and TURN servers, beside those that the hub names.
 * @property {RTCIceTransportPolicy} [iceTransportPolicy] `relay` links only through TURN.
 * @property {"hub" | "local" | "manual"} [signalling] Who carries offers: the link's hub (default), the browser among
 *     its tabs of this origin, or the application.
 * @property {boolean} [trickle] With manual signalling, `true` reports each candidate as a signal of its own.
 * @property {boolean} [persist] `false` keeps the key and the data only in memory.
 * @property {boolean} [record] Keeps the node's inputs in memory, for `recording()`.
 * @property {Uint8Array} [import] The result of a room's `export()`, which is merged into the stored data.
 * @property {string} [key] In a browser, opens the database of this key, which is one of a room's `otherKeys`.
 * @property {string | URL} [wasm] Where the `.wasm` file is, if not beside the library.
 * @property {string} [folder] In Node.js, where the key and the data are stored.
 * @property {any} [WebSocket] In Node.js, an implementation of this class.
 * @property {any} [RTCPeerConnection] In Node.js, an implementation of this class.
 */

/**
 * What a room is built on.
 * @typedef {{ host: HostClient, connections: Connections, link: string, name: string, hasHub: boolean }} Session
 */

/**
 * @typedef {object} Platform
 * @property {import("./host-client.js").Port} port
 * @property {Promise<WebAssembly.Module>} module
 * @property {string[]} formerSlots
 * @property {boolean} hasMedia
 */

const OPTIONS = [
    "name",
    "iceServers",
    "iceTransportPolicy",
    "signalling",
    "trickle",
    "persist",
    "record",
    "import",
    "key",
    "wasm",
    "folder",
    "WebSocket",
    "RTCPeerConnection",
];
const NAME_LIMIT = 100;

/**
 * @param {unknown} link
 * @param {string} method
 */
function checkLink(link, method) {
    if (typeof link !== "string" && !(link instanceof URL))
        throw new MeshError("bad-link", `${method}() takes a link, as \`mesh hub\` prints it`);
}

/**
 * @param {unknown} link
 * @param {JoinOptions} options
 */
export function checkOptions(link, options) {
    checkLink(link, "join");
    checkedOptions(options, "join", OPTIONS);
    const { name = "", iceServers = [], signalling = "hub" } = options;
    for (const flag of /** @type {const} */ (["trickle", "persist", "record"]))
        checkArgument(typeof (options[flag] ?? false) === "boolean", `the option ${flag} is true or false`);
    checkArgument(
        typeof name === "string" && name.length <= NAME_LIMIT,
        `a name is a string of at most ${NAME_LIMIT} characters`,
    );
    checkArgument(
        options.import === undefined || options.import instanceof Uint8Array,
        "the option import takes the Uint8Array that export() has returned",
    );
    checkArgument(
        options.key === undefined || (typeof options.key === "string" && options.persist !== false),
        "the option key takes one of room.otherKeys, and needs stored data",
    );
    checkArgument(Array.isArray(iceServers), "iceServers must be an array");
    checkArgument(["hub", "local", "manual"].includes(signalling), 'signalling is "hub", "local" or "manual"');
    checkArgument(options.trickle === undefined || signalling === "manual", 'trickle needs signalling: "manual"');
    if (!(options.RTCPeerConnection ?? globalThis.RTCPeerConnection)) {
        throw new MeshError(
            "no-webrtc",
            "there is no RTCPeerConnection here. In a browser, join from a page and allow WebRTC; " +
                "in Node.js, pass an implementation as the option RTCPeerConnection",
        );
    }
}

/**
 * Starts a node, and resolves once it has loaded its stored data.
 * @template Room
 * @param {string | URL} link
 * @param {JoinOptions} options
 * @param {Platform} platform
 * @param {(session: Session) => Room} makeRoom
 * @returns {Promise<Room>}
 */
export async function startSession(link, options, { port, module, formerSlots, hasMedia }, makeRoom) {
    const { name = "", iceServers, iceTransportPolicy = "all", persist = true, record = false } = options;
    const { signalling = "hub", trickle = signalling !== "manual" } = options;
    const host = new HostClient(port);
    const PeerConnection = options.RTCPeerConnection ?? RTCPeerConnection;
    const connections = new Connections(host, PeerConnection, { iceServers, iceTransportPolicy }, trickle);
    const room = makeRoom({ host, connections, link: String(link), name, hasHub: signalling === "hub" });
    const { name: browser, version } = environment();
    const about = toUTF8(JSON.stringify({ name, browser: `${browser} ${version}`.trim(), media: hasMedia }));
    const ready = new Promise((resolve, reject) => {
        host.handle("ready", resolve);
        host.handle("stopped", reject);
    });
    const start = async () => {
        const flags = { media: hasMedia, record: Boolean(record), persist: Boolean(persist), signalling };
        const storage = { formerSlots, key: options.key, import: options.import };
        host.post(["start", { module: await module, link: String(link), about, ...storage, ...flags }]);
    };
    try {
        await Promise.all([ready, start(), Promise.resolve().then(() => connections.check())]);
    } catch (error) {
        await host.stop();
        throw toError(toFailure(error));
    }
    return room;
}

/**
 * Deletes a room's stored data.
 * @param {string | URL} link
 * @param {() => Pick<Platform, "port" | "module">} startPlatform
 */
export async function eraseSession(link, startPlatform) {
    checkLink(link, "erase");
    const { port, module } = startPlatform();
    const host = new HostClient(port);
    const stopped = new Promise((resolve) => host.handle("stopped", resolve));
    try {
        host.post(["erase", { module: await module, link: String(link) }]);
    } catch (error) {
        await host.stop();
        throw error;
    }
    const error = await stopped;
    if (error) throw error;
}
