// Nodes in this process. They meet only when a test links them, and part when one restarts.
import { join } from "node:path";
import { RTCPeerConnection } from "../../Rooms/stand-ins.js";
import { temporaryFolder } from "./process.js";
import { installLibrary } from "./site.js";
import { until } from "./wait.js";

const LINK = `http://localhost/#room=devices&secret=${"0".repeat(64)}`;
/** The peers of a peer dial by themselves, and report these if a node restarts meanwhile. */
const LINK_FAILURES = ["handshake", "no-answer", "no-path"];
const rooms = new Map();

export async function startDevice(t, link = LINK) {
    const library = await import(join(installLibrary(), "node_modules/mesh-room/node.js"));
    const options = { folder: temporaryFolder(), signalling: "manual", trickle: true, RTCPeerConnection };
    const device = {
        errors: [],
        async restart() {
            await device.room?.leave();
            const room = (device.room = await library.join(link, options));
            rooms.set(room.key, room);
            room.on("signal", ({ to, text }) => rooms.get(to).receiveSignal(text));
            room.on("error", ({ code }) => LINK_FAILURES.includes(code) || device.errors.push(code));
        },
        async meet({ room }) {
            if (!device.room.peer(room.id)) await device.room.connect(room.key);
            await until(() => device.room.peer(room.id) && room.peer(device.room.id));
        },
    };
    await device.restart();
    t.defer(() => device.room.leave());
    return device;
}
