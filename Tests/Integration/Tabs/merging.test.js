// How texts, lists and nested CRDTs merge, in Node.js.
import assert from "node:assert/strict";
import { applySplices } from "../../../web/library/operations.js";
import { textDifference, wordDifference } from "../../../web/library/text-diff.js";
import { isWellFormed } from "../../../web/library/values.js";
import { startApart as devices } from "./support/devices.js";
import { seededRandom } from "./support/random.js";

export const tests = {
    "the difference of two texts makes the second, and touches only what has changed"() {
        const random = seededRandom(7);
        const parts = ["a", "ab", "word", " ", " ", "\n", "\r\n", "😀", "😁", "中", "."];
        const text = (length) => Array.from({ length }, () => parts[random(parts.length)]).join("");
        for (const length of [...Array(500).keys()].map((number) => number % 30).concat(8000)) {
            const [before, after] = [text(length), text(length + random(5))];
            for (const splices of [textDifference(before, after), wordDifference(before, after)]) {
                assert.equal(applySplices(before, splices), after);
                assert.ok(splices.every(({ inserted }) => isWellFormed(inserted)));
            }
        }
        for (const separator of ["\n", " ", ""]) {
            const words = Array.from({ length: 3000 }, (_, number) => `w${number}`);
            const changed = words.map((word, number) => (number % 10 ? word : `${word}X`));
            const splices = textDifference(words.join(separator), changed.join(separator));
            assert.deepEqual(
                splices.map(({ removed, inserted }) => [removed, inserted]),
                Array(300).fill([0, "X"]),
            );
        }
    },

    async "a list with updates and moves behaves like an array, with its changes, positions and history"(t) {
        const [random, list] = [seededRandom(3), (await devices(t)).docs[0].list("list")];
        const [history, versions, writes] = [list.history(), [[]], []];
        let watched = [];
        list.watch((_, change) => change && (watched = applySplices(watched, [change])));
        await list.ready;
        for (let step = 0; step < 150; step++) {
            const model = [...versions.at(-1)];
            const [from, to, kind] = [random(model.length), random(model.length), model.length ? random(5) : 0];
            const value = [0, "a", null, [1], Uint8Array.of(step), { n: random(2) }][random(6)];
            if (kind < 2) (model.splice(from, 0, value), writes.push(list.insert(from, value)));
            if (kind === 2) (model.splice(from, 1), writes.push(list.delete(from)));
            if (kind === 3) (model.splice(to, 0, ...model.splice(from, 1)), writes.push(list.move(from, to)));
            if (kind === 4) writes.push(list.update(from, (model[from] = value)));
            assert.deepEqual([list.value, watched], [model, model]);
            versions.push(model);
        }
        await Promise.all(writes);
        for (const index of list.value.keys())
            assert.equal((await list.locate(await list.position(index))).index, index);
        history.endStep();
        await Promise.all([list.update(1, "changed"), list.move(1, 5), list.delete(0, 3)]);
        history.undo();
        assert.deepEqual(list.value, versions.at(-1));
        for (const call of [() => list.move(0, 1000), () => list.update(-1, 1), () => list.update(0, new Date())])
            await assert.rejects(call, { code: "bad-argument" });
        await assert.rejects(list.update(0, "x".repeat(100_000)), { code: "too-large" });
        assert.deepEqual([list.value, watched], Array(2).fill(versions.at(-1)));
    },

    async "a list's value that the page has changed in place neither hides an update nor misdirects a deletion"(t) {
        const { docs, meet } = await devices(t);
        const [hers, his] = docs.map((doc) => doc.list("list"));
        await hers.push({ title: "c", tags: [] }, { title: "a" });
        for (const tag of ["x", "y"]) {
            const [item] = hers.value;
            item.tags.push(tag);
            await hers.update(0, Object.assign(item, { done: tag }));
        }
        hers.value.reverse();
        await assert.rejects(hers.delete(0), /sort a copy/);
        await hers.push("last");
        await meet();
        const expected = [{ title: "c", tags: ["x", "y"], done: "y" }, { title: "a" }, "last"];
        assert.deepEqual([hers.value, his.value], [expected, expected]);
    },

    async "equal items keep their identities, and a deleted map leaves no fragment"(t) {
        const { docs, rooms, meet } = await devices(t);
        const [hers, his] = docs.map((doc) => doc.list("list"));
        const [card, held] = docs.map((doc) => doc.map("cards").map("card"));
        await Promise.all([hers.push({}, {}, {}), card.text("body").set("old"), held.text("body").ready]);
        await meet();
        await Promise.all([hers.delete(0), hers.update(0, { done: true }), hers.move(0, 1)]);
        await Promise.all([his.update(0, { title: "gone" }), his.update(1, { title: "kept" }), his.move(1, 2)]);
        await docs[0].map("cards").delete("card");
        await Promise.all([held.text("body").insert(3, "typed"), held.set("n", 1), held.counter("likes").add(2)]);
        await meet();
        assert.deepEqual([hers.value, his.value], Array(2).fill([{}, { done: true, title: "kept" }]));
        assert.deepEqual(Object.fromEntries((await rooms[0].conflicts.list()).map(({ path, lost }) => [path, lost])), {
            list: { title: "gone" },
            "cards,card": { n: 1 },
            "cards,card,body": "typed",
            "cards,card,likes": 2,
        });
        await assert.rejects(held.text("body").insert(0, "late"), /deleted by another writer/);
        for (const doc of docs) assert.deepEqual(doc.map("cards").keys(), []);
        await docs[1].map("cards").map("card").text("body").set("new");
        await meet();
        assert.equal(card.text("body").value, "new");
    },

    async "the edits that several devices have made in a deleted map are all conflicts"(t) {
        const { docs, rooms, meet } = await devices(t, 3);
        const texts = docs.map((doc) => doc.map("cards").map("card").text("body"));
        await texts[0].set("old");
        for (const room of rooms.slice(1)) await meet(rooms[0], room);
        await Promise.all([docs[0].map("cards").delete("card"), texts[1].insert(3, "one"), texts[2].insert(3, "two")]);
        for (const room of rooms.slice(1)) await meet(rooms[0], room);
        assert.deepEqual((await rooms[0].conflicts.list()).map(({ lost }) => lost).sort(), ["one", "two"]);
    },

    async "a held text or counter outlives the deletion of its key"(t) {
        const { docs, meet } = await devices(t);
        const maps = docs.map((doc) => doc.map("app"));
        const [texts, counters] = [maps.map((map) => map.text("a")), maps.map((map) => map.counter("a"))];
        for (const deleter of [1, 0, 1]) {
            await Promise.all([texts[0].insert(0, "new"), counters[0].add(2)]);
            await meet();
            assert.deepEqual([texts[1].value, counters[1].value], ["new", 2]);
            await maps[deleter].delete("a");
            await meet();
            assert.equal(maps[0].text("a"), texts[0]);
        }
    },

    async "two replacements of one word leave one of them and a conflict"(t) {
        const { docs, meet, lost } = await devices(t);
        const cases = [
            ["Pay 100 now", "Pay 150 now", "Pay 200 now"],
            ["1 mg", "2 mg", "3 mg"],
            ["1.5", "1.75", "2.5"],
            ["10", "100", "20"],
            ["a teh b", "a the b", "a the b"],
            ["one two", "ONE two", "one TWO", "ONE TWO"],
        ];
        const [hers, his] = docs.map((doc) => cases.map((_, number) => doc.text(`${number}`)));
        await Promise.all(hers.map((text, number) => text.set(cases[number][0])));
        await meet();
        await Promise.all([hers, his].flatMap((texts, side) => texts.map((text, at) => text.set(cases[at][side + 1]))));
        await meet();
        const conflicts = Object.fromEntries(await lost());
        for (const [number, [, first, second, both]] of cases.entries()) {
            const [{ value }, isContested] = [hers[number], first !== second && !both];
            assert.equal(his[number].value, value);
            assert.ok(both ? value === both : [first, second].includes(value), value);
            const loser = (value === first ? second : first).match(/[\d.]+/)?.[0];
            assert.equal(conflicts[number], isContested ? loser : undefined);
        }
    },

    async "two changes of one word make no third, however they meet"(t) {
        const base = "meet on Monday at ten";
        const [friday, tuesday, without] = ["Friday ", "Tuesday ", ""].map((day) => base.replace("Monday ", day));
        const pairs = [
            [friday, tuesday],
            [without, tuesday],
            [friday, without],
            [friday, friday],
        ];
        const ways = ["apart", "from a form", "from initial content"];
        const { docs, meet, lost } = await devices(t);
        const cases = ways.flatMap((way) => pairs.map((pair) => ({ way, pair, name: `${way} ${pair}` })));
        const each = (side, act) => Promise.all(cases.map((one) => act(docs[side].text(one.name), one)));
        await each(0, (text, { way }) => way !== ways[2] && text.set(base));
        await meet();
        await each(0, (text, { way, pair }) => way === ways[1] && text.set(pair[0]));
        await meet();
        for (const side of [0, 1]) await each(side, (text) => text.initialize(base));
        await each(0, (text, { pair }) => text.set(pair[0]));
        await each(1, (text, { pair }) => text.set(pair[1], { base }));
        await meet();
        const conflicts = Object.fromEntries(await lost());
        for (const { name, pair } of cases) {
            const [{ value }, other] = docs.map((doc) => doc.text(name));
            assert.ok(value === other.value && pair.includes(value), `${name}: ${value}`);
            assert.equal(conflicts[name], pair.find((text) => text !== value)?.match(/\w+day/)?.[0], name);
        }
    },

    async "a form saves again over the same base"(t) {
        const text = (await devices(t)).docs[0].text("body");
        await text.set("hello");
        for (const draft of ["hello world", "hello world", "goodbye world", "hello", "hello again"]) {
            await text.set(draft, { base: "hello" });
            assert.equal(text.value, draft);
        }
    },

    async "setting a text keeps what has arrived since it was read"(t) {
        const { docs, meet } = await devices(t);
        const [hers, his] = docs.map((doc) => doc.text("body"));
        const arrive = async (line) => (await hers.insert(0, line), meet());
        await arrive("first\n");
        const draft = his.value;
        await arrive("second\n");
        await his.set(`${draft}mine`);
        await arrive("third\n");
        await his.set(`${draft}mine too`);
        assert.equal(his.value, "third\nsecond\nfirst\nmine too");

        let shown;
        his.watch((value) => (shown = value));
        const watched = his.value;
        await arrive("fourth\n");
        await his.set(`${watched} again`);
        assert.equal(shown, "fourth\nthird\nsecond\nfirst\nmine too again");
        await his.set(shown.replace("fourth\n", ""), { base: shown });
        await his.set("base", { base: "" });
        assert.match(shown, /^(base)?third\nsecond\nfirst\nmine too again(base)?$/);
        await his.set("");
        assert.equal(shown, "");
    },

    async "initial content appears once, with the edits that devices have made of it apart"(t) {
        const { docs, rooms, meet, lost } = await devices(t, 4);
        const texts = docs.map((doc) => doc.text("form"));
        const lists = docs.map((doc) => doc.map("app").list("todos"));
        for (const text of texts) await text.initialize("Name: \nCity: \nDelete me\n");
        for (const list of lists) await list.initialize([{ title: "a" }, { title: "b" }, { title: "c" }]);
        for (const doc of docs) if (!doc.text("old").value) await doc.text("old").set("Welcome");
        const versions = [];
        texts[3].watch((value) => versions.push(value));
        await Promise.all([texts[0].insert(6, "Ada"), lists[0].update(1, { done: true }), lists[0].push("first")]);
        await Promise.all([texts[1].insert(13, "Rome"), texts[1].insert(0, "# "), lists[1].update(0, { done: true })]);
        await Promise.all([texts[2].delete(14, 10), lists[2].delete(2)]);
        for (const other of [1, 2, 3, 1, 2]) await meet(rooms[0], rooms[other]);
        const items = [{ title: "a", done: true }, { title: "b", done: true }, "first"];
        for (const [number, doc] of docs.entries()) {
            await texts[number].initialize("again");
            const found = [texts[number].value, lists[number].value, doc.text("old").value];
            assert.deepEqual(found, ["# Name: Ada\nCity: Rome\n", items, "Welcome"]);
        }
        assert.deepEqual([await lost(), versions.filter((value) => /Name[^]*Name/.test(value))], [[], []]);
    },

    async "initial content that nobody has edited reaches a peer"(t) {
        const { docs, meet } = await devices(t);
        await docs[0].text("body").initialize("Hello");
        await meet();
        await docs[1].text("body").ready;
        assert.equal(docs[1].text("body").value, "Hello");
    },
};
