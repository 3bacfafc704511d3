// Calls must take effect in the order in which they were made, whether or not the program awaits them.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "./support/random.js";
import { installLibrary } from "./support/site.js";

const SEEDS = Number(process.env.MESH_ORDER_RUNS ?? 10);

/** Runs a random program on a room and on plain objects, and returns the first difference. It also runs in pages. */
async function compare({ chain, observe }, room, random, name) {
    const pick = (choices) => choices[random(choices.length)];
    const copy = (value) => JSON.parse(JSON.stringify(value ?? null));
    const sort = (_, value) =>
        value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort()) : value;
    const [calls, log] = [[], []];
    let difference;
    const expect = (what, actual, expected) => {
        const [first, second] = [actual, expected].map((value) => JSON.stringify(value ?? null, sort));
        if (first !== second) difference ??= `${what} is ${first}, not ${second}, after ${log.join("; ")}`;
    };
    const read = (what, promise, expected) => {
        const before = copy(expected);
        return promise.then((value) => expect(what, value, before));
    };

    // Each place is a map key with a text, a list, a counter and a tree. The second place lies under the first.
    const empty = () => ({ text: "", list: [], count: 0, tree: {} });
    const model = { a: empty(), b: empty(), c: empty(), state: { tree: {} }, dht: {}, vault: {}, raft: {} };
    const parent = (key) => (key === "b" ? parent("a").map("a").map("inner") : room.channel(name).map("root"));
    const treeMap = (key) => parent(key).map(key).map("tree");
    const object = (key) => (key === "state" ? chain(room.state).get(name) : chain(treeMap(key)).get("tree"));
    const treeOf = async (key) => (await object(key).val()) ?? {};
    const word = () => pick(["", "hello", "hello world", "world", "h🙂llo"]);
    const ascii = () => pick(["x", "yz"]);
    const value = () => copy(pick([1, [2], { x: 3 }, { y: { x: 4 } }, {}]));
    const observed = {};

    const steps = {
        set: (key, text = word()) => ((model[key].text = text), parent(key).text(key).set(text)),
        prepend(key, text = ascii()) {
            model[key].text = text + model[key].text;
            return parent(key).text(key).insert(0, text);
        },
        append(key) {
            const index = model[key].text.length;
            model[key].text += "!";
            return parent(key).text(key).insert(index, "!");
        },
        push: (key, item = value()) => (model[key].list.push(item), parent(key).list(key).push(item)),
        pop: (key) => model[key].list.pop() && parent(key).list(key).delete(model[key].list.length),
        add: (key) => ((model[key].count += 1), parent(key).counter(key).add()),
        delete(key) {
            Object.assign(model, { [key]: empty() }, key === "a" ? { b: empty() } : {});
            return random(2) > 0 ? parent(key).delete(key) : chain(parent(key)).get(key).delete();
        },
        put(key, field = ascii(), item = value()) {
            key = pick([key, key, "state"]);
            model[key].tree[field] = copy(item);
            const write = object(key).get(field).put(item);
            if (typeof item === "object") item[0] = "changed after the call";
            return write;
        },
        replace(key, item = { [ascii()]: value() }) {
            key = pick([key, key, "state"]);
            model[key].tree = copy(item);
            return object(key).put(item);
        },
        remove: (key, field = ascii()) => (delete model[key].tree[field], object(key).get(field).delete()),
        // A plain write among those of a chain, to a field that never has fields of its own.
        plain: (key) => treeMap(key).set("tree/n", (model[key].tree.n = random(9))),
        val: (key) => read(`the tree ${key}`, treeOf(key), model[key].tree),
        observe: (key) => observe(treeMap(key)).then((state) => (observed[key] = state)),
        mutate(key) {
            if (!observed[key]) return;
            for (const tree of [model[key].tree, ((observed[key].tree ??= {}), observed[key].tree)]) {
                tree.items ??= [];
                tree.items.push(tree.items.length);
            }
        },
        store(key, store = pick(["dht", "vault", "raft"]), item = random(100)) {
            const [service, values, stored] = [room[store], model[store], `${name} ${key === "a"}`];
            const kind = pick(["write", "write", "get", values[stored] === undefined ? "get" : "delete"]);
            if (kind === "get") return read(`${stored} in the ${store}`, service.get(stored), values[stored]);
            values[stored] = kind === "write" ? item : undefined;
            return kind === "write" ? (service.put ?? service.set).call(service, stored, item) : service.delete(stored);
        },
    };
    const pauses = [() => undefined, () => new Promise((resolve) => setTimeout(resolve)), () => pick(calls)];
    const [kinds, pausing] = [Object.keys(steps).filter(() => random(3) > 0), pick([3, 8, 50])];
    for (let count = 0; count < 40; count++) {
        const [kind, key] = [pick(kinds), pick(["a", "b", "b", "c"])];
        log.push(`${kind} ${key}`);
        calls.push(Promise.resolve(steps[kind](key)).catch((error) => expect(`${kind} ${key}`, error.message, null)));
        if (random(pausing) > 0) continue;
        log.push("pause");
        await pick(pauses)();
    }
    await Promise.all(calls);
    // A last write, after which those of the observed objects are durable too.
    await room.channel(name).counter("end").add();
    for (const key of ["a", "b", "c"]) {
        const [text, list, count] = ["text", "list", "counter"].map((type) => parent(key)[type](key));
        await Promise.all([text.ready, list.ready, count.ready]);
        expect(key, { text: text.value, list: list.value, count: count.value, tree: await treeOf(key) }, model[key]);
    }
    expect("the shared state", await treeOf("state"), model.state.tree);
    for (const store of ["dht", "vault", "raft"]) {
        for (const [key, item] of Object.entries(model[store])) await read(key, room[store].get(key), item);
    }
    return difference;
}

export const tests = {
    async "random unawaited calls in Node.js do what they do to plain objects"(t) {
        writeFileSync(join(installLibrary(), "library.js"), 'export * from "mesh-room";');
        const library = await import(join(installLibrary(), "library.js"));
        const options = { persist: false, signalling: "manual", RTCPeerConnection: class { close() {} } };
        // A room becomes slower with each program, so a campaign takes several.
        for (let first = 1; first <= SEEDS; first += 20) {
            const room = await library.join(`http://localhost/#room=order&secret=${"ab".repeat(32)}`, options);
            t.defer(() => room.leave());
            await Promise.all([room.storage.create(), room.raft.create()]);
            for (let seed = first; seed <= Math.min(first + 19, SEEDS); seed++) {
                const difference = await compare(library, room, seededRandom(seed * 7919), `${seed}`);
                assert.equal(difference, undefined, `seed ${seed}: ${difference}`);
            }
            await room.leave();
        }
    },

    async "random unawaited calls in a tab with remote replicas do what they do to plain objects"(t) {
        const [tab, other] = await t.linkedTabs(["chromium", "chromium"], (await t.hub()).link);
        await other.run(() => Promise.all([window.room.storage.create(), window.room.raft.create()]));
        for (let seed = 1; seed <= SEEDS / 5; seed++) {
            const args = `await window.load("mesh-room"), window.room, (${seededRandom})(${seed * 104729}), "${seed}"`;
            assert.equal(await tab.run(`async () => (${compare})(${args})`), undefined);
        }
    },

    async "leaving waits for the unawaited writes of a chain, a text and the DHT"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        await tab.run(async () => {
            const [{ chain }, { room }] = [await window.load("mesh-room"), window];
            await room.storage.create();
            chain(room.channel("doc").map("map")).get("user").put({ age: 36 });
            room.channel("doc").text("text").set("kept");
            for (const value of [1, 2, 3]) room.dht.put("key", value);
            await room.leave();
        });
        await tab.enter();
        const read = async () => {
            const doc = window.room.channel("doc");
            return [doc.map("map").get("user/age"), doc.text("text").value, await window.room.dht.get("key")];
        };
        await tab.untilEqual(read, [36, "kept", 3]);
    },

    async "edits that wait for the stored value fail with their cause, and hold up no later call"(t) {
        const owner = await t.tab("chromium", (await t.hub()).link);
        const tab = await t.tab("chromium", await owner.run(() => window.room.invite({ role: "reader" })));
        const codes = await tab.run(async () => {
            const [{ chain }, { room }] = [await window.load("mesh-room"), window];
            const edits = (channel) => [channel.text("text").set("x"), chain(channel.map("map")).get("key").put(1)];
            const codesOf = (writes) => Promise.all(writes.map((write) => window.codeOf(() => write)));
            const invalid = room.closedChannel("doc", "not a key");
            const early = await codesOf([...edits(invalid), ...edits(room.channel("doc"))]);
            const leaving = room.leave();
            await codesOf(edits(room.channel("during")));
            await leaving;
            return [...early, ...(await codesOf(edits(room.channel("after"))))];
        });
        assert.deepEqual(codes, ["bad-argument", "bad-argument", "forbidden", "forbidden", "closed", "closed"]);
    },

    async "a watcher that writes sees the whole effect of a deletion"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const results = await tab.run(async () => {
            const root = window.room.channel("doc").map("root");
            const [title, heading] = ["title", "heading"].map((key) => root.map("page").text(key));
            const writes = [];
            await Promise.all([title.set("Hello"), heading.ready]);
            title.watch((text) => writes.push(heading.set(`# ${text}`), root.set("page", text.length)));
            await window.room.sync({ peers: 0 });
            writes.push(root.delete("page"));
            const shown = [heading.value, root.get("page")];
            await Promise.all(writes);
            return [shown, [heading.value, root.get("page")]];
        });
        assert.deepEqual(results, Array(2).fill(["# ", 0]));
    },

    async "muting and stopping apply to a camera that is still opening"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const results = await tab.run(async () => {
            const { media } = window.room;
            const [stopped] = [media.start(), media.stop()];
            const [muted] = [media.start(), media.toggleAudio(false)];
            await muted;
            return [(await stopped).active, media.status.audio, media.status.video];
        });
        assert.deepEqual(results, [false, false, true]);
    },
};
