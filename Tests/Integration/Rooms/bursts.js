// Measures the processor time of writes that are not awaited one by one, in Node.js without peers.
//
//   node Tests/Integration/Rooms/bursts.js [COUNT...]
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";

const { chain, join, observe } = await import(process.env.MESH_LIBRARY ?? "../../../.build/library/package/node.js");
const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [1000, 10_000];
const folder = mkdtempSync(`${tmpdir()}/mesh-bursts-`);
const RTCPeerConnection = class {
    close() {}
};

const WRITES = {
    log: (log, number) => log.append({ text: `message ${number}` }),
    list: (list, number) => list.push({ text: `message ${number}` }),
    text: (text, number) => text.insert((number * 48271) % (text.value.length + 1), "ab"),
    map: (map, number) => map.set(`key ${number}`, number),
    chain: (map, number) => chain(map).get("items").set(number),
    observe: (state, number) => ((state[`key ${number}`] = {}), (state[`key ${number}`].number = number)),
};

for (const [name, write] of Object.entries(WRITES)) {
    const seconds = [];
    for (const count of counts) {
        const link = `http://localhost/#room=${name}${count}&secret=${"0".repeat(64)}`;
        const room = await join(link, { folder, signalling: "manual", RTCPeerConnection });
        const crdt = room.channel("burst")[["chain", "observe"].includes(name) ? "map" : name]("burst");
        await crdt.ready;
        const target = name === "observe" ? await observe(crdt) : crdt;
        const start = process.cpuUsage();
        await Promise.all(Array.from({ length: count }, (_, number) => write(target, number)));
        // An assignment has no promise.
        if (name === "observe") await crdt.set("last", true);
        const { user, system } = process.cpuUsage(start);
        seconds.push(`${count} in ${((user + system) / 1e6).toFixed(2)} s`);
        await room.leave();
    }
    console.log(`${name}: ${seconds.join(", ")}`);
}
rmSync(folder, { recursive: true });
