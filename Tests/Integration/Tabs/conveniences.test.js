import assert from "node:assert/strict";

export const tests = {
    async "an observed object and a chain edit the same tree, and concurrent fields are all kept"(t) {
        const [observer, chainer] = await t.linkedTabs(["chromium", "chromium"], (await t.hub()).link);
        await chainer.run(async () => {
            window.root = (await window.load("mesh-room")).chain(window.room.channel("doc").map("app"));
            window.users = {};
            window.root
                .get("users")
                .map()
                .on((user, name) => (window.users[name] = user ?? "deleted"));
        });
        assert.deepEqual(
            await observer.run(async () => {
                const state = (window.state = await (
                    await window.load("mesh-room")
                ).observe(window.room.channel("doc").map("app")));
                state.users = { ada: { age: 35 }, "a/b": {} };
                state.users.ada.age++;
                state.chats = [{ text: "hi" }];
                state.chats.push({ text: "old" });
                state.chats[1].text = "new";
                return [state, Array.isArray(state.chats), await window.codeOf(() => (state.bad = new Map()))];
            }),
            [
                { chats: [{ text: "hi" }, { text: "new" }], users: { ada: { age: 36 }, "a/b": {} } },
                true,
                "bad-argument",
            ],
        );
        await chainer.untilEqual(() => window.users, { ada: { age: 36 }, "a/b": {} });

        await Promise.all([
            chainer.run(async () => {
                await window.root.proxy().users.ada.update({ city: "London" });
                await window.root.get("__proto__").get("polluted").put(true);
                await window.root.get("notes").set("first");
            }),
            observer.run(() => void ((window.state.users.ada.born = 1815), delete window.state.users["a/b"])),
        ]);
        const ada = { age: 36, born: 1815, city: "London" };
        await chainer.untilEqual(() => window.users, { ada, "a/b": "deleted" });
        await observer.untilEqual(
            () => [window.state.users, Object.values(window.state.notes ?? {}), !{}.polluted],
            [{ ada }, ["first"], true],
        );
        assert.deepEqual(
            await chainer.run(async () => {
                const ada = await window.root.get("users").get("ada").put({ age: 37 });
                return [await ada.keys(), await ada.get("age").once(), await (await ada.delete()).exists()];
            }),
            [["age"], 37, false],
        );
    },

    async "the keys that a chain makes sort in the order of the calls"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const numbers = Array.from({ length: 50 }, (_, number) => number);
        const sorted = await tab.run(async (numbers) => {
            const items = (await window.load("mesh-room")).chain(window.room.channel("doc").map("map")).get("items");
            await Promise.all(numbers.map((number) => items.set(number)));
            const values = await items.val();
            return (await items.keys()).sort().map((key) => values[key]);
        }, numbers);
        assert.deepEqual(sorted, numbers);
    },

    async "a remote edit does not disturb the composition of an input method"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        await tab.run(async () => {
            window.text = window.room.channel("doc").text("body");
            await window.text.set("abcdef");
            window.field = document.body.appendChild(document.createElement("textarea"));
            window.text.bind(window.field);
            await null;
            window.field.focus();
            window.field.setSelectionRange(2, 5);
        });
        const compose = (text) => tab.call("Input.imeSetComposition", { text, selectionStart: 2, selectionEnd: 2 });
        await compose("ni");
        await tab.run(() => Promise.all([window.text.insert(3, "+"), window.text.insert(0, "R")]));
        await compose("nihao");
        await tab.call("Input.insertText", { text: "你好" });
        await tab.call("Input.insertText", { text: "!" });
        await tab.untilEqual(() => [window.text.value, window.field.value], ["Rab你好!+f", "Rab你好!+f"]);
    },

    async "resetting a form leaves its bound fields equal to their texts"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const values = await tab.run(async () => {
            const [text, form] = [window.room.channel("doc").text("body"), document.createElement("form")];
            const fields = ["textarea", "input"].map((tag) => document.createElement(tag));
            for (const field of fields) text.bind(field);
            await text.set("shared");
            document.body.appendChild(form).append(...fields);
            form.reset();
            return fields.map((field) => field.value);
        });
        assert.deepEqual(values, ["shared", "shared"]);
    },

    async "rooms with one secret keep their data apart, and a map has the keys of its CRDTs"(t) {
        const { link } = await t.hub();
        const tab = await t.tab("chromium", link);
        const found = await tab.run(async (link) => {
            const likes = window.room.channel("doc").map("likes");
            await Promise.all([window.room.state.set("title", "first"), likes.counter("ada").add()]);
            const found = [likes.keys(), likes.has("ada")];
            for (const next of [link.replace("room=", "room=other-"), link]) {
                await window.room.leave();
                await window.enter(next, {});
                found.push(window.room.state.value);
            }
            return found;
        }, link);
        assert.deepEqual(found, [["ada"], true, {}, { title: "first" }]);
    },

    async "a tab that leaves and reloads keeps its id, although an earlier database is free"(t) {
        const { link } = await t.hub();
        const [first, second] = [await t.tab("chromium", link), await t.tab("chromium", link)];
        const id = second.id;
        for (const tab of [first, second]) await tab.run(() => window.room.leave());
        await second.load();
        assert.equal(await second.enter(), id);
    },

    async "the hooks render a room in React's strict mode, and leave it on unmounting"(t) {
        const { link } = await t.hub();
        const [other, page] = [await t.tab("chromium", link, { name: "<b>Ada</b>" }), await t.page("chromium")];
        await page.run(async (link) => {
            for (const src of ["/react/umd/react.development.js", "/react-dom/umd/react-dom.development.js"]) {
                await new Promise((onload, onerror) =>
                    document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror })),
                );
            }
            console.error = (...args) => window.uncaught.push(args.join(" "));
            const { useRoom, useSharedState, useValue } = await window.load("mesh-room/react");
            const { createElement, StrictMode } = window.React;
            function App({ link }) {
                const { room, error, peers } = useRoom(link);
                [window.joined, window.useShared] = [room, useSharedState];
                const [score, setScore] = useSharedState(room, "score", { points: 10 });
                const likes = useValue(room?.channel("doc").counter("likes"));
                const onClick = () => [1, 2].forEach(() => setScore(({ points }) => ({ points: points + 1 })));
                return createElement(
                    "button",
                    { onClick },
                    error?.code ?? `${peers.map(({ name }) => name)} ${score.points} ${likes}`,
                );
            }
            window.root = window.ReactDOM.createRoot(document.body.appendChild(document.createElement("main")));
            window.render = (link) => window.root.render(createElement(StrictMode, null, createElement(App, { link })));
            window.render(link);
        }, link);
        const text = () => document.querySelector("button")?.textContent;
        await page.untilEqual(text, "<b>Ada</b> 10 0");
        await page.run(() => document.querySelector("button").click());
        await other.untilEqual(() => window.room.state.value, { score: { points: 12 } });
        await other.run(() => window.room.channel("doc").counter("likes").add(3));
        await page.untilEqual(text, "<b>Ada</b> 12 3");

        // A handler that has awaited holds the values of an earlier render.
        const starts = { none: [], words: ["a"], items: [{ id: 1 }], fields: {}, flat: { a: 1 } };
        await page.run((starts) => {
            function Shared({ room }) {
                const entries = Object.entries(starts).map(([key, start]) => [key, window.useShared(room, key, start)]);
                window.latest = Object.fromEntries(entries);
                window.outdated ??= window.latest;
                return null;
            }
            const root = window.ReactDOM.createRoot(document.createElement("div"));
            root.render(window.React.createElement(Shared, { room: window.joined }));
        }, starts);
        await page.until(() => window.outdated);
        await page.run(() => void (window.prepared = [...window.outdated.items[0], { id: 3 }]));
        await other.run(() =>
            window.room.state.initialize({
                none: ["theirs"],
                words: ["a", "theirs"],
                items: [{ id: 1 }, { id: 2 }],
                fields: { theirs: 1 },
                flat: { a: 2, theirs: 1 },
            }),
        );
        await page.until(() => Object.values(window.latest).every(([value]) => /theirs|2/.test(JSON.stringify(value))));
        await page.run(async () => {
            const { none, words, items, fields, flat } = window.outdated;
            for (const [value, set] of [none, words]) await set([...value, "mine"]);
            for (const [value, set] of [fields, flat]) await set({ ...value, mine: 1 });
            await items[1](window.prepared);
        });
        const sorted = (keys) =>
            keys.map((key) => {
                const value = window.room.state.get(key);
                return Array.isArray(value) ? value.map((item) => item.id ?? item).sort() : value;
            });
        await other.untilEqual(`() => (${sorted})(${JSON.stringify(Object.keys(starts))})`, [
            ["mine", "theirs"],
            ["a", "mine", "theirs"],
            [1, 2, 3],
            { mine: 1, theirs: 1 },
            { a: 2, mine: 1, theirs: 1 },
        ]);

        await page.run(() => window.render("not a link"));
        await page.untilEqual(text, "bad-link");
        await page.run((link) => window.render(link), link);
        await page.untilEqual(text, "<b>Ada</b> 12 3");
        await page.run(() => window.root.unmount());
        await other.untilEqual(() => [window.room.peers, new Set(window.events.join).size], [[], 1]);
    },
};
