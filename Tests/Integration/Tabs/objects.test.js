// What concurrent writes to a map come to, in Node.js. Tests/Integration/Rooms/idioms.js generates their combinations.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { firstPlace, placeBetween } from "../../../web/library/places.js";
import { startApart } from "./support/devices.js";
import { seededRandom } from "./support/random.js";

const copy = (value) => value && JSON.parse(JSON.stringify(value));
const todo = (title, more) => ({ title, done: false, ...more });
const [A, B, C] = ["a", "b", "c"].map((title) => todo(title));
const DONE = { done: true };

/**
 * Plays cases in a channel and in the shared state. Each has the value that both devices share at first, what one and
 * then the other does to `s.v`, the result, and the paths and values of the conflicts.
 */
async function play(t, cases) {
    for (const isInState of [false, true]) {
        const { rooms, docs, meet, lost, observe } = await startApart(t);
        const states = await Promise.all(
            rooms.map(({ state }, side) => observe(isInState ? state : docs[side].map("app"))),
        );
        const views = states.map((state) =>
            cases.map(
                (_, number) =>
                    new Proxy(
                        {},
                        {
                            get: () => state[number],
                            set: (_, __, value) => Reflect.set(state, number, value),
                            deleteProperty: () => delete state[number],
                        },
                    ),
            ),
        );
        cases.forEach(([start], number) => (views[0][number].v = start));
        await meet();
        for (const side of [0, 1]) {
            for (const [number, acts] of cases.entries()) await acts[side + 1](views[side][number]);
            await sleep(20);
        }
        await meet();
        const conflicts = await lost();
        for (const [number, [, one, other, value, ...losses]] of cases.entries()) {
            const own = conflicts.filter(([path]) => path.split("/")[0] === `${number}`);
            const found = [
                ...views.map((all) => copy(all[number].v)),
                own.map(([path, part]) => [path.replace(/^\d+/, "v"), part]),
            ];
            const place = `${isInState ? "state" : "channel"}: ${one}; ${other}`;
            if (typeof value === "function") assert.ok(value(...found.slice(1)), `${place}: ${JSON.stringify(found)}`);
            else assert.deepEqual([place, ...found], [place, value, value, losses]);
        }
        await Promise.all(rooms[1].conflicts.value.map((conflict) => conflict.dismiss()));
        const before = copy(states[1]);
        await meet();
        assert.deepEqual([await lost(), copy(states[0])], [[], before]);
    }
}

const move = (from, index, to, place) => to.splice(place, 0, ...from.splice(index, 1));
const swap = (items, one, other) => ([items[one], items[other]] = [items[other], items[one]]);
const column = (id, ...cards) => ({ id, cards });

const hasAll =
    (...items) =>
    (found, conflicts) =>
        conflicts.length === 0 && JSON.stringify([...found].sort()) === JSON.stringify(items.sort());

export const tests = {
    "there is a short place between any two"() {
        const random = seededRandom(1);
        for (const choose of [(count) => count, () => 0, (count) => Math.min(1, count), (count) => random(count + 1)]) {
            const places = [firstPlace(0, "0".repeat(16))];
            while (places.length < 3000) {
                const index = choose(places.length);
                places.splice(index, 0, placeBetween(places[index - 1] ?? "", places[index] ?? ""));
            }
            assert.deepEqual(places, [...new Set(places)].sort());
            assert.ok(places.every(({ length }) => length <= 60));
        }
    },

    "a creation replaces nothing, and containers under one key are one": (t) =>
        play(t, [
            [undefined, (s) => (s.v = "old"), (s) => (s.v = "new"), "old", ["v", "new"]],
            [undefined, (s) => (s.v ??= "x"), (s) => (s.v ??= "x"), "x"],
            [undefined, (s) => ((s.v ??= "x"), (s.v = "y")), (s) => (s.v ??= "x"), "y"],
            [undefined, (s) => (s.v ??= "x"), (s) => ((s.v ??= "x"), (s.v = "y")), "y"],
            [undefined, (s) => ((s.v = "x"), delete s.v), (s) => (s.v ??= "x"), undefined],
            [undefined, (s) => (s.v = "x"), (s) => delete s.v, "x"],
            [undefined, (s) => (s.v = { a: 1 }), (s) => (s.v = { ...s.v, b: { c: 2 } }), { a: 1, b: { c: 2 } }],
            [undefined, (s) => (s.v = ["milk"]), (s) => (s.v = [...(s.v ?? []), "a", "b"]), hasAll("milk", "a", "b")],
            [undefined, (s) => (s.v ??= []).push("a"), (s) => (s.v ??= []).push("a"), ["a", "a"]],
            [
                undefined,
                (s) => ((s.v = [A, B, C]), s.v.pop(), (s.v[0].done = true)),
                async (s) => (s.v ??= await sleep(5, [A, B, C])),
                [todo("a", DONE), B],
            ],
            [
                undefined,
                (s) => (s.v = [column(1, A), column(2)]),
                (s) => (s.v = [column(2, B)]),
                (columns, lost) =>
                    hasAll("1 a", "2 b")(
                        columns.map(({ id, cards }) => `${id} ${cards[0]?.title}`),
                        lost,
                    ),
            ],
            [
                undefined,
                (s) => (s.v = [todo("a", { id: 1 })]),
                (s) => (s.v = [todo("b", { id: 1 })]),
                (items, lost) =>
                    hasAll("a", "b")(
                        items.map(({ title }) => title),
                        lost,
                    ),
            ],
            [undefined, (s) => (s.v = [1]), (s) => (s.v = { a: 1 }), [1], ["v", { a: 1 }]],
            [undefined, (s) => (s.v = (s.v ?? 0) + 5), (s) => (s.v = (s.v ?? 0) + 5), 5, ["v", 5]],
            [undefined, (s) => (s.v ??= 0), (s) => (s.v ??= 0), 0],
            [null, (s) => (s.v ??= { a: 1 }), (s) => (s.v ??= { b: 2 }), { a: 1, b: 2 }],
            [{ a: 0 }, (s) => (delete s.v, (s.v = { b: 1 })), (s) => (delete s.v, (s.v = { c: 2 })), { b: 1, c: 2 }],
        ]),

    "edits of different items all stay, whether a page mutates the array or assigns a copy": (t) =>
        play(t, [
            [[A], (s) => s.v.push(B, C), (s) => (s.v[0].done = true), [todo("a", DONE), B, C]],
            [
                [A, B],
                (s) => (s.v = s.v.filter(({ title }) => title !== "a")),
                (s) => (s.v = s.v.map((item, at) => (at ? { ...item, ...DONE } : item))),
                [todo("b", DONE)],
            ],
            [
                [A, B],
                (s) => (s.v = [C, ...copy(s.v)]),
                (s) => (s.v = copy([A, todo("b", DONE)])),
                [C, A, todo("b", DONE)],
            ],
            [[A], (s) => (s.v[0].title = "z"), (s) => (s.v[0].done = true), [todo("z", DONE)]],
            [[A, B, C], (s) => s.v.reverse(), (s) => (s.v[0].done = true), [C, B, todo("a", DONE)]],
            [[A, B], (s) => (s.v = []), (s) => s.v.push(C), [C]],
            [[null, null, null], (s) => (s.v = ["X", null, null]), (s) => (s.v[2] = "O"), ["X", null, "O"]],
            [
                [
                    [0, 0],
                    [0, 0],
                ],
                (s) => (s.v[0][0] = 1),
                (s) => (s.v = s.v.map((row, y) => (y ? row : [0, 2]))),
                [
                    [1, 2],
                    [0, 0],
                ],
            ],
            [
                [{ tags: [] }],
                (s) => s.v[0].tags.push("a"),
                (s) => s.v[0].tags.push("b"),
                ([{ tags }], lost) => hasAll("a", "b")(tags, lost),
            ],
            [[], (s) => s.v.push({ id: 1, n: "a" }), (s) => s.v.push({ id: 1, n: "b" }), (items) => items.length === 2],
        ]),

    "an item that is removed and added again has moved": (t) =>
        play(t, [
            [[A, B], (s) => (s.v[0].done = true), (s) => move(s.v, 0, s.v, 1), [B, todo("a", DONE)]],
            [[A, B], (s) => (s.v[0].title = "z"), (s) => ((s.v[0].title += ""), move(s.v, 0, s.v, 1)), [B, todo("z")]],
            [[A, B], (s) => move(s.v, 0, s.v, 1), (s) => s.v.shift(), [B]],
            [[A, B, C], (s) => (s.v = []), (s) => swap(s.v, 0, 2), []],
            [
                [A, B, C],
                (s) => s.v.forEach((item) => (item.done = true)),
                (s) => (swap(s.v, 0, 1), swap(s.v, 2, 0)),
                ["c", "a", "b"].map((title) => todo(title, DONE)),
            ],
            [[A, B], (s) => s.v.shift(), (s) => move(s.v, 0, s.v, 1), [B]],
            [["p", "q", "r"], (s) => move(s.v, 2, s.v, 0), (s) => move(s.v, 2, s.v, 0), ["r", "p", "q"]],
            [
                [column(1, A), column(2)],
                (s) => move(s.v[0].cards, 0, s.v[1].cards, 0),
                (s) => move(s.v, 0, s.v, 1),
                [column(2, A), column(1)],
            ],
            [
                { a: ["x"], b: [], c: [] },
                (s) => move(s.v.a, 0, s.v.b, 0),
                (s) => move(s.v.a, 0, s.v.c, 0),
                { a: [], b: ["x"], c: [] },
                ["v/c/-", "x"],
            ],
            [
                { a: [{ id: 1 }], b: [], c: [] },
                (s) => ((s.v.b = copy(s.v.a)), (s.v.a = [])),
                (s) => (s.v.c.push({ ...s.v.a[0] }), s.v.a.pop()),
                { a: [], b: [{ id: 1 }], c: [] },
                ["v/c/-", { id: 1 }],
            ],
        ]),

    "a write that cannot stay is a conflict until it is dismissed": (t) =>
        play(t, [
            ["old", (s) => (s.v = "a"), (s) => (s.v = "b"), "b", ["v", "a"]],
            ["old", (s) => (s.v = "a"), (s) => (s.v = "a"), "a"],
            ["old", (s) => delete s.v, (s) => (s.v = "b"), "b", ["v", undefined]],
            [1, (s) => s.v++, (s) => s.v++, 2, ["v", 2]],
            [[A, B], (s) => (s.v[1].title = "x"), (s) => (s.v[1].title = "y"), [A, todo("y")], ["v/1/title", "x"]],
            [[A, B], (s) => s.v.shift(), (s) => (s.v[0].done = true), [B], ["v/-", todo("a", DONE)]],
            [[A], (s) => delete s.v, (s) => s.v.push(B), undefined, ["v", [B]]],
            [{ a: 0 }, (s) => (delete s.v, (s.v = { a: 5 })), (s) => (s.v.a = 1), { a: 5 }, ["v", { a: 1 }]],
            [
                { id: 1 },
                (s) => (s.v = { id: 2, a: 1 }),
                (s) => (s.v = { id: 3, b: 1 }),
                { id: 3, b: 1 },
                ["v", { id: 2, a: 1 }],
            ],
            [
                { a: [A], b: [], c: [] },
                (s) => s.v.b.push(s.v.a.pop()),
                (s) => (s.v.c.push(s.v.a[0]), s.v.a.pop()),
                { a: [], b: [A], c: [] },
                ["v/c/-", A],
            ],
        ]),

    async "what arrives between a read and a write is not replaced unseen"(t) {
        const { docs, meet, lost, observe, chain } = await startApart(t);
        const [hers, map] = docs.map((doc) => doc.map("app"));
        const [state, root, register] = [await observe(map), chain(map), docs[1].register("r")];
        await Promise.all([chain(hers).update({ list: ["a"], single: "old" }), register.ready]);
        await meet();
        map.watch(() => JSON.stringify(state.drawn));
        const [list, single] = [await root.get("list").val(), state.single];
        assert.deepEqual([state.todos, state.drawn, register.value], [undefined, undefined, undefined]);
        await chain(hers).update({ todos: [A], drawn: [A], list: ["a", "b"], single: "hers" });
        await docs[0].register("r").set("hers");
        await meet();
        Object.assign(state, { todos: [B], drawn: [B], single: `${single} and his` });
        await register.set("default");
        for (const item of ["c", "d"]) (list.unshift(item), await root.get("list").put(list));
        await meet();
        const titles = (key) =>
            hers
                .get(key)
                .map(({ title }) => title)
                .sort();
        assert.deepEqual(
            [titles("todos"), titles("drawn"), hers.get("list")],
            [
                ["a", "b"],
                ["a", "b"],
                ["d", "c", "a", "b"],
            ],
        );
        assert.deepEqual(
            [register.value, await lost()],
            [
                "hers",
                [
                    ["r", "default"],
                    ["single", "hers"],
                ],
            ],
        );
    },

    async "writes in turn are no conflicts, and a conflict outlasts later writes"(t) {
        const { rooms, docs, meet, lost } = await startApart(t);
        const pairs = [docs.map((doc) => doc.map("app")), rooms.map(({ state }) => state)];
        const write = (side, value) => Promise.all(pairs.map((maps) => maps[side].assign({ n: value })));
        for (const [turn, value] of [1, 2, 1, undefined, 1].entries()) (await write(turn % 2, value), await meet());
        assert.deepEqual(await lost(), []);
        for (const side of [0, 1]) (await write(side, `side ${side}`), await sleep(5));
        await meet();
        for (const value of ["later", undefined, "again"]) await write(0, value);
        await meet();
        assert.deepEqual(
            [pairs.flat().map((map) => map.get("n")), await lost()],
            [Array(4).fill("again"), Array(2).fill(["n", "side 0"])],
        );
    },

    async "a nested map that was deleted takes the same values again"(t) {
        const { docs, chain } = await startApart(t, 1);
        const outer = docs[0].map("outer");
        // The deletion of many keys takes several batches.
        for (const count of [1, 1, 3000, 3000, 1]) {
            const value = { todos: [A, { id: 1 }], numbers: [...Array(count).keys()] };
            const state = await chain(outer.map("inner")).get("state").put(value);
            assert.deepEqual(await state.val(), value);
            await state.get("numbers").delete();
            await outer.delete("inner");
        }
    },

    async "the initial values of a map appear once, and do not return"(t) {
        const { rooms, docs, meet, lost, observe } = await startApart(t);
        const pairs = [docs.map((doc) => doc.map("app")), rooms.map(({ state }) => state)];
        const initial = { size: 14, hint: "Welcome", todos: [A, B] };
        for (const [hers, his] of pairs) {
            await hers.initialize(initial);
            const state = await observe(hers);
            (delete state.hint, state.todos.shift());
            await his.initialize(initial);
            await his.set("todos", [...his.get("todos"), C]);
        }
        await meet();
        for (const map of pairs.flat()) {
            await map.initialize({ ...initial, added: true });
            assert.deepEqual(map.value, { size: 14, todos: [B, C], added: true });
        }
        assert.deepEqual(await lost(), []);
    },

    async "a map, a chain and an observed object show one value, whichever has stored it"(t) {
        const { docs, meet, lost, chain, observe } = await startApart(t);
        const [hers, his] = docs.map((doc) => doc.map("app"));
        await hers.assign({
            single: { list: [A] },
            "users/bob": { age: 1 },
            "users/bob/city": "Rome",
            text: "~mesh:~[]",
        });
        await meet();
        assert.deepEqual(await chain(his).get("users").val(), { bob: { age: 1, city: "Rome" } });
        assert.deepEqual(his.keys(), ["single", "text", "users/bob", "users/bob/city"]);
        await chain(hers).get("single").get("list").get("0").update(DONE);
        await chain(hers).get("users").get("bob").get("age").put(2);
        const state = await observe(his);
        state.single.list.push(B);
        state.users.ada = {};
        await meet();
        await hers.set("users/ada/age", 36);
        const users = { ada: { age: 36 }, bob: { age: 2, city: "Rome" } };
        assert.deepEqual(
            [hers.value, await lost()],
            [{ single: { list: [todo("a", DONE), B] }, text: "~mesh:~[]", users }, []],
        );
        await assert.rejects(chain(hers).get("single").get("list").get("7").put(1), { code: "bad-argument" });
        await assert.rejects(hers.set("a/~{}/b", 1), { code: "bad-argument" });
        await hers.delete("users");
        assert.deepEqual(await chain(hers).keys(), ["single", "text"]);
    },

    async "the console names a conflict unless the page listens, and sync() needs a peer"(t) {
        const { rooms, docs, meet } = await startApart(t);
        const [warn, warnings] = [console.warn, []];
        t.defer(() => (console.warn = warn));
        console.warn = (_, ...args) => warnings.push(args);
        rooms[0].removeAllListeners("conflict");
        for (const [side, doc] of docs.entries()) (await doc.register("title").set(`side ${side}`), await sleep(5));
        await assert.rejects(rooms[0].sync({ timeout: 300 }), { code: "unavailable" });
        await meet();
        assert.deepEqual(warnings, [["doc/title", "side 1"]]);
    },
};
