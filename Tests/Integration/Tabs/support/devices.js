// Nodes in this process. They meet only when a test links them, and part when one restarts.
import assert from "node:assert/strict";
import { join } from "node:path";
import { dropLinks, RTCPeerConnection } from "../../Rooms/stand-ins.js";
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

/** Returns nodes without storage, of which two have a link only during `meet`, and the library's exports. */
export async function startApart(t, count = 2) {
    const library = await import(join(installLibrary(), "node_modules/mesh-room/node.js"));
    const options = { persist: false, signalling: "manual", trickle: true, RTCPeerConnection };
    const all = await Promise.all(Array.from({ length: count }, () => library.join(LINK, options)));
    for (const room of all) {
        room.on("signal", ({ to, text }) => all.find(({ key }) => key === to).receiveSignal(text));
        room.on("conflict", () => {}).on("error", () => {});
        t.defer(() => room.leave());
    }
    async function meet(one = all[0], other = all[1]) {
        await one.connect(other.key);
        for (const room of [one, other, one]) await room.sync();
        dropLinks();
        await until(() => all.every(({ status }) => status.links === 0), "the link ends");
    }
    /** Returns the last name of each conflict's path with its value, which the first two nodes must agree on. */
    async function lost() {
        const [found, other] = await Promise.all(
            all.map(async ({ conflicts }) =>
                (await conflicts.list()).map(({ path, lost }) => [path.at(-1), lost]).sort(),
            ),
        );
        assert.deepEqual(found, other);
        return found;
    }
    return { ...library, rooms: all, docs: all.map((room) => room.channel("doc")), meet, lost };
}
