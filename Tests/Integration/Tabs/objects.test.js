// The identity of the objects of `chain` and `observe`. These tests need no browser and no core.
import assert from "node:assert/strict";
import { webcrypto } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { chain } from "../../../web/library/chain.js";
import { KeyValue } from "../../../web/library/key-value.js";
import { observe } from "../../../web/library/observe.js";

globalThis.crypto ??= webcrypto;

class LocalMap extends KeyValue {
    constructor(written = []) {
        super(async (assignments) => (this.written.push(...assignments), this.confirm(assignments, false)));
        this.written = [...written];
        this.confirm(written, false);
        this.markLoaded();
    }
}

/** Returns the values of the key `a` after two concurrent writes, if either is the later one. */
async function race(prepare, ...writes) {
    const base = new LocalMap();
    await prepare(chain(base).get("a"), base);
    const maps = writes.map(() => new LocalMap(base.written));
    await Promise.all(maps.map((map, index) => writes[index](chain(map).get("a"))));
    const [first, second] = maps.map(({ written }) => written.slice(base.written.length));
    const merged = [
        [...first, ...second],
        [...second, ...first],
    ].map((order) => new LocalMap([...base.written, ...order]));
    return Promise.all(merged.map((map) => chain(map).get("a").val()));
}

const OLD = { x: 0, inner: { y: 0 } };
/** The ways in which `OLD` may have come about. */
const ORIGINS = [
    (a) => a.put(OLD),
    (a) => a.update(OLD),
    (a) =>
        a
            .update({ z: 1 })
            .then(() => a.delete())
            .then(() => a.update(OLD)),
    // The keys of earlier versions, and of the command line.
    (_, map) => map.assign({ a: {}, "a/x": 0, "a/inner": {}, "a/inner/y": 0 }),
    (_, map) => map.set("a", OLD),
];

export const tests = {
    async "an update ends with the object that another node has deleted or replaced"() {
        const update = (a) => a.update({ x: 1, added: 1, inner: { y: 1 } });
        for (const origin of ORIGINS) {
            for (const [write, expected] of [
                [(a) => a.delete(), undefined],
                [(a) => a.put(5), 5],
                [(a) => a.put({ new: 1 }), { new: 1 }],
                [(a) => a.put({}), {}],
                [(a) => a.delete().then(() => a.update({ new: 1 })), { new: 1 }],
            ])
                assert.deepEqual(await race(origin, write, update), [expected, expected], `${origin}; ${write}`);
        }
    },

    async "of two assignments one stays whole, and two objects that begin empty are one"() {
        for (const origin of [...ORIGINS, () => {}]) {
            const [first, second] = [
                { x: 1, inner: { p: 1 } },
                { y: 2, inner: { q: 2 } },
            ];
            assert.deepEqual(
                await race(
                    origin,
                    (a) => a.put(first),
                    (a) => a.put(second),
                ),
                [second, first],
            );
            const absent = async (a, map) => (await origin(a, map), a.delete());
            const results = await race(
                absent,
                (a) => a.put({}).then(() => a.get("p").put(1)),
                (a) => a.get("q").put(2),
            );
            assert.deepEqual(results, [
                { p: 1, q: 2 },
                { p: 1, q: 2 },
            ]);
        }
    },

    async "a write by a node that has only part of an assignment leaves one whole object or none"() {
        const NEW = { p: 1, q: { r: 2 }, s: 3 };
        for (const origin of [...ORIGINS, () => {}]) {
            const base = new LocalMap();
            await origin(chain(base).get("a"), base);
            const writer = new LocalMap(base.written);
            await chain(writer).get("a").put(NEW);
            for (let count = base.written.length; count <= writer.written.length; count++) {
                for (const value of [undefined, 5, { other: 1 }]) {
                    const [arrived, rest] = [writer.written.slice(0, count), writer.written.slice(count)];
                    const peer = new LocalMap(arrived);
                    await (value ? chain(peer).get("a").put(value) : chain(peer).get("a").delete());
                    for (const order of [
                        [...peer.written, ...rest],
                        [...arrived, ...rest, ...peer.written.slice(count)],
                    ]) {
                        const result = await chain(new LocalMap(order)).get("a").val();
                        assert.ok(
                            [NEW, value].some((whole) => isDeepStrictEqual(result, whole)),
                            `${JSON.stringify(result)} after ${count} keys; ${origin}`,
                        );
                    }
                }
            }
        }
    },

    async "the fields of an assignment that has lost are removed with its author's next write"() {
        const [loser, winner] = [new LocalMap(), new LocalMap()];
        await Promise.all([loser, winner].map((map) => chain(map).get("a").put({ x: 1 })));
        loser.confirm(winner.written, false);
        await chain(loser).get("a").delete();
        const keys = [];
        loser.followKeys((key) => keys.push(key));
        assert.deepEqual(keys, []);
    },

    async "concurrent writes to different fields are all kept"() {
        for (const origin of ORIGINS) {
            const results = await race(
                origin,
                (a) => a.get("x").delete(),
                (a) => a.get("inner").update({ z: 1 }),
            );
            assert.deepEqual(results, Array(2).fill({ inner: { y: 0, z: 1 } }), String(origin));
        }
    },

    async "what earlier versions have stored is read as before, and their updates hide no assigned object"() {
        const map = new LocalMap();
        await map.assign({ "users/bob": { age: 1 }, "users/bob/city": "Rome", leaf: 1, "leaf/a~1b": [[2]] });
        assert.deepEqual(await chain(map).val(), { users: { bob: { age: 1, city: "Rome" } }, leaf: { "a/b": [[2]] } });
        assert.deepEqual(await chain(map).get("leaf").get("a/b").get("0").val(), [2]);
        await chain(map).get("todo").put({ title: "milk" });
        await map.assignInOrder(() => ({ todo: {}, "todo/done": true }));
        assert.deepEqual(await chain(map).get("todo").val(), { title: "milk" });
    },

    async "assigning an observed object to its own place writes nothing"() {
        const map = new LocalMap();
        const state = await observe(map);
        state.todos = { old: 1 };
        const count = map.written.length;
        state.todos = state.todos || {};
        assert.equal(map.written.length, count);
    },

    async "a chain writes inside an object that the map has stored as one value"() {
        const map = new LocalMap();
        const a = chain(map).get("a");
        await map.set("a", { gone: 1, inner: { kept: 1, gone: 1 }, replaced: 1 });
        await a.get("gone").delete();
        await a.get("inner").get("gone").delete();
        await a.update({ inner: { added: 1 }, replaced: 2 });
        assert.deepEqual(await a.val(), { inner: { kept: 1, added: 1 }, replaced: 2 });
        await a.update({ replaced: undefined });
        assert.deepEqual(await a.keys(), ["inner"]);
        await map.set("a", { gone: 2 });
        assert.equal(await a.get("gone").val(), 2);
    },

    async "a map presents the fields of an object under their paths"() {
        for (const origin of ORIGINS.slice(0, -1)) {
            const map = new LocalMap();
            await origin(chain(map).get("a"), map);
            await Promise.all([map.set("a/inner/y", 1), map.delete("a/x")]);
            assert.deepEqual(map.value, { a: {}, "a/inner": {}, "a/inner/y": 1 });
            assert.deepEqual(await chain(map).val(), { a: { inner: { y: 1 } } });
            await map.delete("a");
            assert.deepEqual(await chain(map).val(), { a: { inner: { y: 1 } } });
            await chain(map).delete();
            assert.deepEqual(map.keys(), []);
            await map.set("a/x", 2);
            await chain(map).get("a").update({ z: 3 });
            assert.deepEqual(map.value, { a: {}, "a/x": 2, "a/z": 3 });
        }
    },
};
