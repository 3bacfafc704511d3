// Nodes of the library in this process, linked by TCP in place of WebRTC; they cost far less than tabs.
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { temporaryFolder } from "./process.js";
import { until } from "./wait.js";

/** Joins a room. Its `errors` are the codes that it has reported, and `reload()` returns its next run. */
export async function joinProgram(t, link, { folder = temporaryFolder(), ...options } = {}) {
    const { join } = await import(`${dirname(process.env.MESH_TARBALL)}/package/node.js`);
    const { RTCPeerConnection } = await import("../../Rooms/stand-ins.js");
    const WebSocket = createRequire(import.meta.url)("/usr/share/nodejs/ws");
    const room = await join(link, { folder, RTCPeerConnection, WebSocket, ...options });
    room.errors = [];
    room.on("error", ({ code }) => room.errors.push(code));
    room.reload = () => room.leave().then(() => joinProgram(t, link, { folder, ...options }));
    t.defer(() => room.leave().catch(() => {}));
    return room;
}

/** Starts a hub and some nodes, and waits until each has a link to all others. */
export async function linkedPrograms(t, count, options) {
    const { link } = await t.hub();
    const rooms = await Promise.all(Array.from({ length: count }, () => joinProgram(t, link, options)));
    await until(() => rooms.every((room) => room.status.links === count - 1));
    return rooms;
}
