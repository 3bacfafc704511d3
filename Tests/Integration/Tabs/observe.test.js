// An observed object must behave like a plain one. These tests need no browser and no core.
import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { chain } from "../../../web/library/chain.js";
import { KeyValue } from "../../../web/library/key-value.js";
import { observe } from "../../../web/library/observe.js";
import { seededRandom } from "./support/random.js";

/** Stores each write at once. */
class LocalMap extends KeyValue {
    constructor() {
        super(async (writes) => {
            if (this.failure) throw this.failure;
            await null;
            this.document.entries.confirm(
                writes.map(({ key, bytes }) => [key, bytes]),
                false,
            );
        });
        this.markLoaded();
    }
}

const copy = (value) => JSON.parse(JSON.stringify(value));
const contains = (outer, inner) =>
    outer === inner || (typeof outer === "object" && Object.values(outer).some((next) => contains(next, inner)));

/** Each takes an object or an array that the program holds, another value, and a small number. */
const OBJECT_STEPS = [
    (object, value, number) => void (object[`k${number}`] = value),
    (object, _, number) => void delete object[`k${number}`],
    (object, _, number) => object[`k${number}`],
    (object, _, number) => object[`k${number}`],
];
const ARRAY_STEPS = [
    (array, value) => array.push(value),
    (array, value, number) => array.splice(number, 1, value)[0],
    (array, value) => array.indexOf(value),
    (array, _, number) => array[number],
    (array) => array.shift(),
    (array) => array.reverse(),
    (array, value) => array.filter((other) => other !== value).length,
    (array) => void (array.length > 1 && ([array[0], array[1]] = [array[1], array[0]])),
];

const EXPRESSIONS = [
    (state, name, value) => (state[name] ??= value),
    (state, name, value) => (state[name] ||= value),
    (state, name, value) => (state[name] = state[name] || value),
    (state, name, value) => ((state[name] = null), (state[name] ??= value)),
    (state, name, value) => ((state[name] = value), state[name]),
    (state, name, value) => ((state[name] = value), { ...state }[name]),
];
const USES = [
    () => {},
    (held) => void (held[0] = 1),
    async (held) => void (await sleep(0), (held[0] = 1)),
    (held, state, name) => void ((held[0] = 1), (state[name] = held)),
    (held, state, name) => void ((held[0] = 1), delete state[name]),
];

export const tests = {
    async "random programs that hold references store what they make of a plain object"() {
        for (let seed = 1; seed <= 60; seed++) {
            const [random, map] = [seededRandom(seed), new LocalMap()];
            const [plain, observed] = [[{}], [await observe(map)]];
            for (let count = 0; count < 60; count++) {
                const [first, second, number] = [random(2) * random(plain.length), random(plain.length), random(3)];
                const steps = Array.isArray(plain[first]) ? ARRAY_STEPS : OBJECT_STEPS;
                const [step, fresh] = [steps[random(steps.length)], [count, { k0: {} }, [{}, {}, []]][random(3)]];
                const isHeld = random(3) === 0 && !contains(plain[second], plain[first]);
                const [expected, actual] = [plain, observed].map((held) =>
                    step(held[first], isHeld ? held[second] : copy(fresh), number),
                );
                assert.deepEqual(
                    copy([actual, observed, map.value]),
                    copy([expected, plain, plain[0]]),
                    `seed ${seed}`,
                );
                if (typeof expected === "object") (plain.push(expected), observed.push(actual));
            }
        }
    },

    async "a change through the result of any expression is stored, or else throws"() {
        for (const make of [() => ({}), () => ({ 0: 5 }), () => [], () => [5], () => Uint8Array.of(5)])
            for (const obtain of EXPRESSIONS)
                for (const use of USES) {
                    const [map, plain, title] = [new LocalMap(), {}, `${make}; ${obtain}; ${use}`];
                    const state = await observe(map);
                    await use(obtain(plain, "k", make()), plain, "k");
                    try {
                        await use(obtain(state, "k", make()), state, "k");
                    } catch (error) {
                        assert.ok(error instanceof TypeError && /await/.test(use), `${error}: ${title}`);
                        continue;
                    }
                    await map.set("saved", true);
                    await sleep(make() instanceof Uint8Array && /await/.test(use) ? 1100 : 0);
                    assert.deepEqual(await chain(map).get("k").val(), plain.k, title);
                }
    },

    async "of equal elements, each stays the one that it is"() {
        const map = new LocalMap();
        const [state, other] = [await observe(map), await observe(map)];
        state.list = [{ v: 0 }, { v: 0 }, { v: 0 }];
        const held = [...state.list];
        other.list[1].v = 7;
        other.list.shift();
        assert.throws(() => (held[0].w = 1), /removed or replaced/);
        held[2].w = 1;
        assert.deepEqual(copy([held[1], other.list]), [{ v: 7 }, [{ v: 7 }, { v: 0, w: 1 }]]);
    },

    async "an object whose replacement has failed refuses to be written"() {
        const map = new LocalMap();
        const state = await observe(map);
        state.object = { x: 1 };
        const held = state.object;
        map.failure = new Error("too large");
        const reported = once(process, "unhandledRejection");
        state.object = { y: 1 };
        assert.equal((await reported)[0], map.failure);
        assert.deepEqual(copy(state), { object: { x: 1 } });
        assert.throws(() => (held.x = 2), /removed or replaced/);
    },

    async "a held element follows the edits of another writer, or refuses to be written"() {
        const map = new LocalMap();
        const [state, other] = [await observe(map), await observe(map)];
        state.list = [{ text: "edited" }, { text: "moved" }, { id: 1, text: "a" }];
        const [edited, moved, named] = state.list;
        other.list = [{ id: 1, text: "b" }, { text: "changed" }, { text: "new" }, { text: "moved" }];
        moved.done = named.done = true;
        assert.throws(() => (edited.done = true), /removed or replaced/);
        assert.throws(() => (moved.cycle = [state]), /cannot contain itself/);
        assert.throws(() => state.list.push({ bad: new Map() }), { code: "bad-argument" });
        assert.deepEqual(copy(state), copy(other));
        assert.deepEqual(copy(other.list), [
            { id: 1, text: "b", done: true },
            { text: "changed" },
            { text: "new" },
            { text: "moved", done: true },
        ]);
    },
};
