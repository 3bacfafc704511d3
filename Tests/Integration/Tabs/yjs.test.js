// The provider for Yjs, with Debian's Yjs. MESH_YJS_SEEDS=A..B sets the seeds of the generated test.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { startDevice } from "./support/devices.js";
import { seededRandom } from "./support/random.js";
import { installLibrary, serve } from "./support/site.js";
import { until, untilEqual } from "./support/wait.js";

const IMPORTS = 'export * as Y from "yjs"; export * from "mesh-room/yjs";';
let Y, MeshProvider;

function bundle(name, input, ...options) {
    const cwd = installLibrary();
    execFileSync("esbuild", ["--bundle", "--log-level=error", `--outfile=${name}`, ...options], { cwd, input });
    return join(cwd, name);
}

/** A device with a document. `reload` gives it a new one, which has only what was stored. */
async function startUser(t, { link, prepare = () => {}, channel = () => "doc", initial } = {}) {
    // Rooms/yjs-twin.js alters its copy of Yjs, so this is a second one, of which Yjs need not warn.
    delete globalThis["__ $YJS$ __"];
    if (!Y) ({ Y, MeshProvider } = (await import(bundle("yjs.cjs", IMPORTS, "--platform=node"))).default);
    const user = await startDevice(t, link);
    const open = async () => {
        user.doc = new Y.Doc();
        user.text = user.doc.getText("text");
        prepare(user.doc);
        user.provider = new MeshProvider(user.room, channel(user.room), user.doc, { initial });
        user.provider.on("error", ({ code }) => user.errors.push(code));
        user.list = user.provider.channel.list("yjs");
        await user.provider.whenSynced;
    };
    user.reload = () => user.restart().then(open);
    user.shows = (text) => untilEqual(() => user.text.toString(), text);
    await open();
    return user;
}

const contents = (doc) => [doc.getText("text").toDelta(), doc.getMap("map").toJSON(), doc.getArray("array").toJSON()];

function edit(doc, random) {
    const [text, map, array] = [doc.getText("text"), doc.getMap("map"), doc.getArray("array")];
    const [index, key] = [random(text.length + 1), `key ${random(20)}`];
    const count = Math.min(1 + random(4), text.length - index);
    const edits = [
        ...Array(3).fill(() => text.insert(index, `<${random(1e6)}>`)),
        () => text.delete(index, count),
        () => map.set(key, random(30) ? new Y.Map([["n", random(1e6)]]) : "long".repeat(random(20_000))),
        () => map.get(key)?.set?.(`field ${random(3)}`, random(1e6)),
        () => map.delete(key),
        () => array.insert(random(array.length + 1), [random(1e6)]),
        () => array.length > 0 && array.delete(random(array.length)),
    ];
    edits[random(edits.length)]();
}

/** The oracle is a plain document that gets each user's updates directly. */
async function runStory(t, seed) {
    const random = seededRandom(seed * 7919);
    let [oracle, lastClient] = [undefined, 0];
    const prepare = (doc) => {
        oracle ??= new Y.Doc();
        doc.clientID = ++lastClient;
        doc.on("update", (update, origin) => origin instanceof MeshProvider || Y.applyUpdate(oracle, update));
    };
    const users = [];
    while (users.length < 3) users.push(await startUser(t, { prepare }));
    const type = (user, count) => Array.from({ length: count }, () => edit(user.doc, random));
    const steps = [
        (user) => type(user, 1 + random(10)),
        (user) => (type(user, random(600)), user.provider.flush()),
        (user) => (user.provider.connected ? user.provider.disconnect() : user.provider.connect()),
        (user) => user.meet(users[(users.indexOf(user) + 1) % users.length]),
        (user) => Promise.all([user.provider.compact(), ...users.map(async (other) => type(await other, 3))]),
        () => Promise.all(users.map((user) => (type(user, 2), user.provider.compact()))),
        async (user) => {
            type(user, 3);
            const before = Y.encodeStateAsUpdate(user.doc);
            await user.reload();
            await until(() => users.every(({ room }) => !room.peer(user.room.id)));
            const [copy, stored] = [new Y.Doc(), contents(user.doc)];
            for (const update of [Y.encodeStateAsUpdate(user.doc), before]) Y.applyUpdate(copy, update);
            assert.deepEqual(stored, contents(copy), `seed ${seed}: a reload has lost an edit`);
        },
    ];
    for (let step = 0; step < 25; step++) await steps[random(steps.length)](users[random(users.length)]);

    for (const user of users) user.provider.connect();
    users.push(await startUser(t, { prepare }));
    for (const user of users.slice(1)) await user.meet(users[0]);
    for (const user of users) await untilEqual(() => contents(user.doc), contents(oracle), `seed ${seed}`);
    for (const user of users) assert.deepEqual(user.errors, [], `seed ${seed}`);
    for (const user of users) await user.room.leave();
}

async function runStories(t, range) {
    const [first, last] = (process.env.MESH_YJS_SEEDS ?? range).split("..").map(Number);
    assert.ok(first <= last, "MESH_YJS_SEEDS is a range, such as 1..20");
    for (let seed = first; seed <= last; seed++) {
        await runStory(t, seed);
        console.log(`        seed ${seed}: held`);
    }
}

export const tests = {
    "generated users who edit, compact, part and reload end with what plain Yjs has": (t) => runStories(t, "1..2"),

    async "the edits of a disconnected provider survive a reload, and reach no peer before"(t) {
        const [user, peer] = [await startUser(t), await startUser(t)];
        await user.meet(peer);
        user.text.insert(0, "shared");
        user.provider.disconnect();
        user.text.insert(6, " draft");
        assert.deepEqual(await user.room.sync({ peers: 1 }), [peer.room.id]);
        assert.equal(peer.text.toString(), "shared");
        await user.reload();
        assert.equal(user.text.toString(), "shared draft");
        await user.meet(peer);
        await peer.shows("shared draft");
    },

    async "compaction bounds the list, leaves a large update alone, and drops it once it is deleted"(t) {
        const user = await startUser(t);
        const type = async () => {
            for (let count = 0; count < 600; count++) user.text.insert(0, "a");
            await until(() => user.list.value.length < 200);
        };
        user.text.insert(0, "x".repeat(1_000_000));
        const [large] = user.list.value;
        await type();
        assert.deepEqual(user.list.value[0], large);
        await user.reload();
        assert.equal(user.text.length, 1_000_600);
        user.text.delete(600, 1_000_000);
        await type();
        assert.ok(Buffer.concat(user.list.value).length < 30_000);
        await user.reload();
        await user.shows("a".repeat(1200));
    },

    async "what a document had before is stored once, also a mere deletion, and foreign elements are kept"(t) {
        let source;
        const prepare = (doc) => source && Y.applyUpdate(doc, Y.encodeStateAsUpdate(source));
        const user = await startUser(t, { prepare });
        const storedAfterReload = async () => (await user.reload(), user.list.value.length);
        source = new Y.Doc();
        source.getText("text").insert(0, "ported");
        assert.deepEqual([await storedAfterReload(), await storedAfterReload()], [1, 1]);
        source.getText("text").delete(4, 2);
        assert.equal(await storedAfterReload(), 2);
        source = undefined;

        const foreign = ["text", Uint8Array.of(0xf9, ...Array(11).fill(0), 1, 1, 1, 1, 0, 31)];
        await user.list.push(...foreign);
        await user.provider.compact();
        assert.deepEqual([user.errors, user.list.value.slice(0, -1)], [["ignored"], foreign]);
        await user.reload();
        await user.shows("port");
        for (const args of [["doc", user.doc], [user.room, "doc", {}], [user.room, "doc", user.doc, { password: "" }]])
            assert.throws(() => new MeshProvider(...args), { code: "bad-argument" });
    },

    async "awareness and events follow a reader who joins, disconnects, edits and leaves"(t) {
        const writer = await startUser(t);
        const reader = await startUser(t, { link: await writer.room.invite({ role: "reader" }) });
        const sees = ({ provider }, ...names) =>
            untilEqual(() => [...provider.awareness.getStates().values()].map(({ name }) => name), names);
        writer.text.insert(0, "one");
        reader.provider.awareness.setLocalStateField("name", "Reader");
        await until(() => reader.provider.synced);
        const events = [];
        reader.provider.on("synced", ({ synced }) => events.push(synced ? reader.text.toString() : "unsynced"));
        reader.provider.on("peers", ({ added }) => events.push(...added));
        reader.provider.on("status", ({ status }) => events.push(status));
        await reader.meet(writer);
        await untilEqual(() => events, [writer.room.id, "unsynced", "one"]);
        await sees(writer, undefined, "Reader");
        await sees(reader, "Reader", undefined);

        reader.provider.disconnect();
        writer.text.insert(3, " two");
        await until(() => reader.list.value.length === 2);
        await Promise.all([sees(writer, undefined), sees(reader, "Reader"), reader.shows("one")]);
        reader.provider.connect();
        await untilEqual(() => events.slice(3), ["unsynced", "disconnected", "connected", "one two"]);
        await Promise.all([sees(writer, undefined, "Reader"), sees(reader, "Reader", undefined)]);

                reader.provider.awareness.setLocalStateField("picture", "x".repeat(2000));
        await until(() => [...writer.provider.awareness.getStates().values()].some(({ picture }) => picture));
        assert.deepEqual([reader.provider.readOnly, writer.provider.readOnly], [true, false]);
        reader.provider.awareness.setLocalStateField("picture", "x".repeat(20_000));
        await untilEqual(() => reader.errors, ["too-large"]);
        reader.text.insert(0, "refused");
        await assert.rejects(reader.provider.flush(), { code: "forbidden" });
        await untilEqual(() => reader.errors, ["too-large", "forbidden"]);
        await reader.room.leave();
        await sees(writer, undefined);
        assert.equal(reader.provider.connected, false);
    },

        async "initial content appears once, and stays deleted, however many devices start offline"(t) {
        const initial = (doc) => doc.getText("text").insert(0, "Dear all, welcome");
        const [ada, bob] = [await startUser(t, { initial }), await startUser(t, { initial })];
        ada.text.delete(0, 10);
        bob.text.insert(17, "!");
        await ada.meet(bob);
        await Promise.all([ada.shows("welcome!"), bob.shows("welcome!")]);
        const late = await startUser(t, { initial });
        assert.equal(late.text.toString(), "Dear all, welcome");
        await late.meet(bob);
        await late.shows("welcome!");
        await ada.reload();
        assert.equal(ada.text.toString(), "welcome!");
    },

    async "edits that a closed channel has refused are stored once their author is a writer"(t) {
        const creator = await startUser(t, { channel: (room) => room.closedChannel("doc", room.key) });
        const member = await startUser(t, { channel: (room) => room.closedChannel("doc", creator.room.key) });
        member.text.insert(0, "early");
        await until(() => member.errors.includes("forbidden"));
        await member.meet(creator);
        await creator.provider.channel.add(member.room.key, "writer");
        await creator.shows("early");
    },

    async "a bundled page shares a document through a hub, and has it after a reload without one"(t) {
        const file = bundle("yjs-page.js", `${IMPORTS} export * from "mesh-room/channels";`, "--global-name=app");
        const [hub, site] = [await t.hub(), await serve('<script src="app.js"></script>', () => file)];
        t.defer(site.close);
        const visit = async (link, waitsForPeers) => {
            const { Y, MeshProvider, join } = window.app;
            const provider = await new MeshProvider(await join(link), "doc", new Y.Doc()).whenSynced;
            if (waitsForPeers) await new Promise((resolve) => provider.once("synced", resolve));
            provider.doc.getText().insert(0, "x");
            await provider.flush();
            return provider.doc.getText().toString();
        };
        assert.equal(await (await t.page("chromium", site.url)).run(visit, hub.link, true), "x");
        const second = await t.page("chromium", site.url.replace("localhost", "127.0.0.1"));
        assert.equal(await second.run(visit, hub.link, true), "xx");
        await hub.kill();
        assert.equal(await (await second.load()).run(visit, hub.link, false), "xxx");
    },
};

export const longTests = {
    "thirty more seeds of generated users end with what plain Yjs has": (t) => runStories(t, "3..32"),
};
