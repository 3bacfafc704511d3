import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { program } from "./support/fixture.js";
import { Child, temporaryFolder } from "./support/process.js";
import { eventually, until, untilEqual } from "./support/wait.js";

/** Starts the nodes `a`, which is in the room, and `b`, which tabs reach only through `a`. */
async function startCluster(t, link, ...options) {
    const cwd = temporaryFolder();
    const mesh = async (...args) => (await promisify(execFile)(program("mesh"), args, { cwd })).stdout.trim();
    mesh.start = (...args) => {
        const child = new Child(program("mesh"), args, { cwd });
        t.defer(() => child.kill());
        return child;
    };
    mesh.retry = (...args) =>
        until(
            () =>
                mesh(...args).then(
                    () => true,
                    () => false,
                ),
            args.join(" "),
        );
    mesh.prints = (expected, ...args) => untilEqual(() => mesh(...args).catch(String), expected, args.join(" "));
    await mesh("init", "a", "b");
    const nodes = [["a", "--room", link, ...options], ["b"]].map((args) =>
        mesh.start("node", "run", ...args, "--segment", "65536"),
    );
    for (const node of nodes) await node.prints(/ runs in /);
    mesh.kill = () => Promise.all(nodes.map((node) => node.kill()));
    return mesh;
}

function readLog() {
    return window.room
        .channel("doc")
        .log("log")
        .value.map(({ value }) => value)
        .sort();
}

export const tests = {
    async "guests share everything with a cluster, across a reload, an offline period and a killed hub"(t) {
        const hub = await t.hub();
        const mesh = await startCluster(t, hub.link);
        const writer = await t.tab("firefox", await mesh("invite", "a"));
        const reader = await t.tab("chromium", await mesh("invite", "a", "--role", "reader"));
        const tabs = [writer, reader];
        const kinds = () => window.room.peers.map(({ kind, link }) => `${kind} ${link}`).sort();
        for (const tab of tabs) await tab.untilEqual(kinds, ["node direct", "tab direct"]);

        await mesh("set", "b", "native", "blue");
        await writer.run(() => window.room.state.set("guest", "red"));
        for (const tab of tabs) await tab.untilEqual(() => window.room.state.value, { native: "blue", guest: "red" });
        await mesh.prints("red", "get", "b", "guest");

        const events = mesh.start("events", "b", "--messages");
        // Messages are not stored, and `mesh events` does not say when it is listening.
        await until(() =>
            writer.run(() => window.room.send("from a guest")).then(() => /from a guest/.test(events.output)),
        );
        const hasMessage = () => window.events.message.some(([data]) => data === "from a node");
        for (const tab of tabs) await until(() => mesh("send", "b", "from a node").then(() => tab.run(hasMessage)));

        await mesh.retry("propose", "b", "put", "lock", "free");
        await eventually(writer, () => window.room.raft.compareAndSwap("lock", "free", "taken"));
        await mesh.prints("taken", "propose", "b", "get", "lock");
        assert.equal(await eventually(reader, () => window.room.raft.get("lock")), "taken");
        await assert.rejects(
            eventually(reader, () => window.room.raft.set("lock", "stolen")),
            { code: "forbidden" },
        );

        await mesh.retry("dht", "put", "b", "native", "one");
        assert.equal(await eventually(reader, () => window.room.dht.get("native")), "one");
        await eventually(writer, () => window.room.dht.put("guest", "two"));
        await mesh.prints("two", "dht", "get", "b", "guest");

        const [node, guest] = [await mesh("keys", "b"), await writer.run(() => window.room.key)];
        await mesh.retry("vault", "put", "b", "diary", "sealed by OpenSSL");
        await mesh.retry("vault", "grant", "b", "diary", guest);
        const read = (owner) => window.room.vault.get("diary", { owner });
        assert.equal(await eventually(writer, read, node), "sealed by OpenSSL");
        await eventually(writer, () => window.room.vault.put("diary", "sealed by WebCrypto"));
        await eventually(writer, (key) => window.room.vault.grant("diary", key), node);
        await mesh.prints("sealed by WebCrypto", "vault", "get", "b", "diary", "--owner", guest);

        const creator = await mesh("keys", "a");
        await mesh("channel", "create", "a", "plans");
        await mesh("channel", "append", "a", "plans", "notes", "node", "--creator", "self");
        await mesh("channel", "add", "a", "plans", "writer", guest);
        for (const tab of tabs)
            await tab.run((key) => void (window.plans = window.room.closedChannel("plans", key)), creator);
        const readPlans = () => window.plans.log("notes").value.map(({ value }) => value);
        await writer.untilEqual(readPlans, ["node"]);
        await writer.run(() => window.plans.log("notes").append("tab"));
        await mesh.prints("node\ntab", "channel", "read", "a", "plans", "notes", "--creator", "self");
        assert.deepEqual(await reader.run(readPlans), []);
        await assert.rejects(
            writer.run((key) => window.room.closedChannel("own", window.room.key).add(key, "reader"), creator),
            { code: "unsupported" },
        );

        const entries = [];
        const append = async (phase) => {
            await mesh("channel", "append", "b", "doc", "log", `${phase} node`);
            await writer.run((entry) => window.room.channel("doc").log("log").append(entry), `${phase} tab`);
            entries.push(`${phase} node`, `${phase} tab`);
        };
        const converge = async () => {
            for (const tab of tabs) await tab.untilEqual(readLog, entries.sort());
            await untilEqual(
                async () => (await mesh("channel", "read", "b", "doc", "log")).split("\n").sort(),
                entries,
            );
        };
        const live = await t.page("chromium", (await reader.run(() => window.room.link)).replace("#", "live.html#"));
        await live.show();
        await reader.until(() => document.hidden);
        await live.until(() => document.querySelector("#peers")?.textContent.includes("native node"));
        await live.until(() => document.querySelector("#operator").hidden);
        await append("first");
        await converge();
        await t.closeTab(live);
        await hub.kill();
        await append("hubless");
        await converge();

        const reconnect = t.cutNetwork();
        await append("offline");
        await writer.load();
        await writer.enter();
        await append("reloaded");
        reconnect();
        await t.hub(hub.port);
        await converge();
    },

    async "a tab and a node link by signals that the user carries, and sync() confirms the tab's writes"(t) {
        const link = `http://localhost/#room=r&secret=${"5".repeat(64)}`;
        const mesh = await startCluster(t, link, "--signalling", "manual");
        const tab = await t.tab("chromium", await mesh("invite", "a"), { signalling: "manual" });
        await mesh("set", "a", "native", "blue");
        await mesh("channel", "append", "a", "doc", "log", "node");
        await tab.run(() => window.room.state.set("guest", "red"));
        await tab.run(() => window.room.channel("doc").log("log").append("tab"));
        const offer = await tab.run(
            (key) => new Promise((resolve) => window.room.once("signal", ({ text }) => resolve(text)).connect(key)),
            await mesh("keys", "a"),
        );
        await tab.run((answer) => window.room.receiveSignal(answer), await mesh("signal", "a", offer));
        assert.equal((await tab.run(() => window.room.sync({ timeout: 90_000 }))).length, 1);
        assert.deepEqual(await tab.run(readLog), ["node", "tab"]);
        assert.deepEqual(await tab.run(() => window.room.state.value), { native: "blue", guest: "red" });
        assert.equal(await mesh("get", "a", "guest"), "red");
        assert.match(await mesh("channel", "read", "a", "doc", "log"), /^tab$/m);

        await mesh.retry("propose", "a", "put", "watched", "old");
        await tab.run(() => {
            const seen = (window.seen = {});
            for (const store of ["raft", "dht"]) window.room[store].watch("watched", (value) => (seen[store] = value));
            window.room.raft.follow({ apply: (command, { index }) => (seen[index] = command.length) });
        });
        for (const length of [3000, 1]) await tab.run((length) => window.room.raft.propose("x".repeat(length)), length);
        await mesh.retry("propose", "b", "put", "watched", "new");
        await mesh.retry("dht", "put", "b", "watched", "new");
        await tab.untilEqual(() => window.seen, { raft: "new", dht: "new", 1: 3000, 2: 1 });
        const seal = () => window.codeOf(() => window.room.send(1, { to: window.room.peers[0].id, sealed: true }));
        assert.equal(await tab.run(seal), "unsupported");
        await eventually(tab, () => window.room.vault.put("diary", "secret"));
        await mesh.retry("vault", "put", "b", "not granted", "secret");
        const names = async () => (await window.room.vault.list()).map(({ name }) => name);
        assert.deepEqual(await eventually(tab, names), ["diary"]);
    },

    async "a node and tabs show the same values, and keep the same conflicts"(t) {
        const link = `http://localhost/#room=r&secret=${"6".repeat(64)}`;
        const mesh = await startCluster(t, link, "--signalling", "manual");
        const [invitation, nodeKey] = [await mesh("invite", "a"), await mesh("keys", "a")];
        const at = (action, ...path) => mesh("channel", action, "a", "doc", "app", ...path);
        const read = (key) => Promise.all([mesh("get", "a", key), at("read", "map", key, "register")]);
        const write = (key, value) =>
            Promise.all([mesh("set", "a", key, value), at("edit", "map", key, "register", "write", value)]);
        async function expect(values) {
            for (const [key, value] of Object.entries(values)) assert.deepEqual(await read(key), [value, value], key);
        }
        async function open() {
            const tab = await t.page("chromium");
            await tab.run((link) => window.enter(link, { signalling: "manual", persist: false }), invitation);
            await tab.run(async () => {
                const maps = [window.room.state, window.room.channel("doc").map("app")];
                const states = await Promise.all(maps.map((await import("mesh-room")).observe));
                window.both = (use) => Promise.all(maps.map((map, index) => use(map, states[index])));
            });
            return tab;
        }
        async function connect(tab) {
            const offer = (key) =>
                new Promise((resolve) => window.room.once("signal", ({ text }) => resolve(text)).connect(key));
            const answer = await mesh("signal", "a", await tab.run(offer, nodeKey));
            await tab.run((text) => window.room.receiveSignal(text), answer);
            await tab.until(() => window.room.peers.length > 0);
        }
        const sync = () => window.room.sync({ peers: 1 });

        const lost = async () =>
            (await window.room.conflicts.list()).map(({ path, lost }) => `${path.at(-1)}: ${lost}`).sort();

        await Promise.all([write("title", "native"), write("numbers", "[1]")]);
        const [first, late] = [await open(), await open()];
        await first.run(() => window.both((map) => map.assign({ title: "first", theme: "light", gone: "sample" })));
        await connect(first);
        await first.run(sync);
        await expect({ title: "native", theme: "light", gone: "sample" });

        await Promise.all([write("theme", "dark"), write("title", "again")]);
        await Promise.all([mesh("set", "a", "gone", "--delete"), at("edit", "map", "remove", "gone")]);
        await first.run(() => window.both((_, state) => state.numbers.push(2)));
        await first.run(sync);
        await first.run(() => window.room.leave());

        await late.run(() => window.both((map) => map.assign({ theme: "light", gone: "sample", font: "serif" })));
        await connect(late);
        await late.run(sync);
        await expect({ title: "again", theme: "dark", font: "serif" });
        assert.deepEqual((await at("read", "map")).match(/^\w+(?=\s)/gm), ["font", "numbers", "theme", "title"]);
        const values = { font: "serif", numbers: [1, 2], theme: "dark", title: "again" };
        assert.deepEqual(await late.run(() => window.both((map) => map.value)), [values, values]);
        assert.deepEqual(await late.run(lost), ["title: first", "title: first"]);
    },
};

export const longTests = {
    async "the stores of tabs and of a cluster stay separate, say so, and no tab changes between them"(t) {
        const { link } = await t.hub();
        const create = () => Promise.all([window.room.storage.create(), window.room.raft.create()]);
        const conflicts = () =>
            [...new Set(window.events.error.map(({ code }) => code))].filter((code) => /conflict/.test(code)).sort();
        const write = () =>
            Promise.all([() => window.room.dht.put("key", 1), () => window.room.raft.set("key", 1)].map(window.codeOf));
        const [early, late] = [await t.tab("chromium", link), await t.page("firefox")];
        await eventually(early, create);
        const mesh = await startCluster(t, link);
        await early.untilEqual(conflicts, ["raft-conflict", "storage-conflict"]);
        await early.run(() => window.room.leave());

        await late.run((link) => window.enter(link, {}), link);
        await late.untilEqual(write, ["no error", "no error"]);
        await mesh.kill();
        await late.run((link) => window.room.leave().then(() => window.enter(link, {})), link);
        await early.enter();
        await late.untilEqual(conflicts, ["raft-conflict", "storage-conflict"]);
        assert.deepEqual(await late.run(write), ["unavailable", "unavailable"]);
    },
};
