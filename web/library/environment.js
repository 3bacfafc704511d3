/**
 * @typedef {object} Environment
 * @property {"browser" | "worker" | "node" | "unknown"} platform
 * @property {string} name Such as `Firefox`, `Chrome` or `Node.js`.
 * @property {string} version The major version.
 * @property {string} engine `Blink`, `Gecko`, `WebKit` or `V8`.
 * @property {boolean} isSecureContext
 * @property {boolean} hasWebRTC
 * @property {boolean} hasWebSocket
 * @property {boolean} hasIndexedDB
 * @property {boolean} hasMedia
 */

/**
 * The first match counts, because each browser also names its ancestors.
 * @type {[RegExp, string, string][]}
 */
const BROWSERS = [
    [/Firefox\/(\d+)/, "Firefox", "Gecko"],
    [/Edg\/(\d+)/, "Edge", "Blink"],
    [/OPR\/(\d+)/, "Opera", "Blink"],
    [/Chrome\/(\d+)/, "Chrome", "Blink"],
    [/CriOS\/(\d+)/, "Chrome", "WebKit"],
    [/FxiOS\/(\d+)/, "Firefox", "WebKit"],
    [/Version\/(\d+).*Safari/, "Safari", "WebKit"],
];

/**
 * Reports where the library runs, and what it can use there.
 * @returns {Environment}
 */
export function environment() {
    const isNode = typeof document === "undefined" && Boolean(globalThis.process?.versions?.node);
    return {
        platform: isNode
            ? "node"
            : typeof document === "object"
              ? "browser"
              : "importScripts" in globalThis
                ? "worker"
                : "unknown",
        ...(isNode ? { name: "Node.js", version: process.versions.node.split(".")[0], engine: "V8" } : browser()),
        isSecureContext: isNode || Boolean(globalThis.isSecureContext),
        hasWebRTC: "RTCPeerConnection" in globalThis,
        hasWebSocket: "WebSocket" in globalThis,
        hasIndexedDB: "indexedDB" in globalThis,
        hasMedia: Boolean(globalThis.navigator?.mediaDevices),
    };
}

function browser() {
    for (const [pattern, name, engine] of BROWSERS) {
        const version = globalThis.navigator?.userAgent.match(pattern)?.[1];
        if (version) return { name, version, engine };
    }
    return { name: "unknown", version: "", engine: "unknown" };
}
