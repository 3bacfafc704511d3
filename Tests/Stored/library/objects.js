// Writes or reads the objects of two devices that have worked apart, and then merged: `write FILE` or `read FILE`.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { chain, join, observe } from "mesh-room";
import { LINK } from "./data.js";

/** A node without peers needs no more of this class. */
class RTCPeerConnection {
    close() {}
}

async function open(options) {
    const room = await join(LINK, { RTCPeerConnection, signalling: "manual", ...options });
    const doc = room.on("conflict", () => {}).channel("doc");
    const [states, map] = [await Promise.all([doc.map("app"), room.state].map(observe)), doc.map("plain")];
    await map.ready;
    return { room, states, map, tree: chain(doc.map("tree")) };
}

async function edit({ states, map, tree }, name) {
    for (const state of states) {
        state.title ??= `Untitled by ${name}`;
        state.todos ??= [];
        state.todos.push({ id: name, done: false });
        state.users ??= {};
        state.users[name] = { age: 30, "home/town": "Rome" };
        state.users[name].age += 1;
        state.theme = { owner: name };
        state.theme = { owner: name, [name]: true };
        state.gone = { secret: name };
        delete state.gone;
        state.cart = [...(state.cart ?? []), name];
        state.likes = (state.likes ?? 0) + 1;
    }
    await map.set("size", map.get("size") ?? 14);
    await map.set(name, { list: [1, 2] });
    await tree.get("rooms").get(name).put({ open: true });
    await sleep(100);
}

async function view({ states, map, tree }) {
    const sorted = (_, value) =>
        value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort()) : value;
    return [...states, map.value, await tree.val()].map((value) => JSON.stringify(value, sorted)).join("\n");
}

const [action, path] = process.argv.slice(2);
const folder = mkdtempSync(`${tmpdir()}/mesh-objects-`);
if (action === "write") {
    const [ada, bob] = [await open({ persist: false }), await open({ folder })];
    await edit(ada, "ada");
    await edit(bob, "bob");
    await bob.room.leave();
    const merged = await open({ folder, import: await ada.room.export() });
    await sleep(500);
    writeFileSync(path, await merged.room.export());
    await Promise.all([ada.room.leave(), merged.room.leave()]);
} else {
    const device = await open({ folder, import: new Uint8Array(readFileSync(path)) });
    console.log(await view(device));
    for (const state of device.states) {
        state.todos[0].done = true;
        state.users.ada.age += 1;
        delete state.theme.owner;
        state.gone ??= {};
    }
    await device.tree.get("rooms").get("ada").delete();
    await device.room.leave();
    const again = await open({ folder });
    console.log(await view(again));
    await again.room.leave();
}
rmSync(folder, { recursive: true });
