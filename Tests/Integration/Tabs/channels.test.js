import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { untilEqual } from "./support/wait.js";

function editEverything(name) {
    const doc = window.room.channel("doc");
    return Promise.all([
        doc.counter("count").add(2),
        doc.set("tags").add({ name }),
        doc.log("log").append(name),
        doc.list("list").push(name, [name]),
        doc.text("text").insert(0, `<${name}é😀>`),
        doc.map("map").set(name, Uint8Array.of(1, 2)),
        doc.map("map").map("inner").counter("likes").add(),
        doc.register("last").set(name),
    ]);
}

async function readEverything() {
    const doc = window.room.channel("doc");
    const crdts = {
        count: doc.counter("count"),
        tags: doc.set("tags"),
        log: doc.log("log"),
        list: doc.list("list"),
        text: doc.text("text"),
        map: doc.map("map"),
        likes: doc.map("map").map("inner").counter("likes"),
        last: doc.register("last"),
    };
    await Promise.all(Object.values(crdts).map((crdt) => crdt.ready));
    return Object.fromEntries(Object.entries(crdts).map(([name, crdt]) => [name, crdt.value]));
}

/** Waits until all tabs have the same contents, with exactly one `editEverything` for each name. */
async function converge(tabs, names) {
    for (const tab of tabs) {
        await tab.untilEqual(
            `async () => {
            const { count, tags, log, list, text, map, likes } = await (${readEverything})();
            const words = text.split("<").length - 1;
            return [count / 2, tags.length, log.length, list.length / 2, words, Object.keys(map).length, likes];
        }`,
            Array(7).fill(names.length),
        );
    }
    let contents;
    await untilEqual(async () => {
        const all = await Promise.all(tabs.map((tab) => tab.run(readEverything)));
        [contents] = all;
        return all.filter((other) => !isDeepStrictEqual(other, contents));
    }, []);
    const sorted = [...names].sort();
    assert.deepEqual(
        contents.text.match(/<.*?>/gu).sort(),
        sorted.map((name) => `<${name}é😀>`),
    );
    assert.deepEqual(contents.log.map(({ value }) => value).sort(), sorted);
    assert.deepEqual(contents.map, Object.fromEntries(names.map((name) => [name, { 0: 1, 1: 2 }])));
}

export const tests = {
    async "The history lists the edits of a channel, and reads it as of their times"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const found = await tab.run(async () => {
            const doc = window.room.channel("doc");
            const edits = [
                () => doc.text("note").insert(0, "héllo"),
                () => doc.map("map").set("key", { n: 1 }),
                () => doc.text("note").delete(0, 2),
            ];
            for (const edit of edits) await edit().then(() => new Promise((resolve) => setTimeout(resolve, 5)));
            const all = await doc.history();
            return {
                rows: all.map(({ stream, type, operation, values }) => [stream, type, operation, ...values]),
                rest: (await doc.history({ stream: "note", after: all[0].id })).map(({ amount }) => amount),
                texts: await Promise.all(all.map(async ({ time }) => (await doc.at(time, "note")).text)),
                value: (await doc.at(new Date(), "map")).map.key.register,
            };
        });
        assert.deepEqual(found, {
            rows: [
                ["note", "text", "insert", "héllo"],
                ["map", "register", "write", { n: 1 }],
                ["note", "text", "remove"],
            ],
            rest: [3],
            texts: ["héllo", "héllo", "llo"],
            value: { n: 1 },
        });
    },

    async "Chromium and Firefox converge across a hidden tab, a reload, a killed hub and an offline period"(t) {
        const hub = await t.hub();
        const [hidden, firefox] = await t.linkedTabs(["chromium", "firefox"], hub.link);
        const small = await t.tab("chromium", hub.link, { entry: "mesh-room/channels", host: "127.0.0.1" });
        const [tabs, names] = [[hidden, firefox, small], []];
        const edit = (phase) =>
            Promise.all(
                tabs.map((tab, index) => {
                    names.push(phase + index);
                    return tab.run(editEverything, phase + index);
                }),
            );
        await small.show();
        await hidden.until(() => document.hidden);
        await edit("first");
        await converge(tabs, names);
        assert.equal(new Set(tabs.map((tab) => tab.id)).size, 3);
        assert.match(await hidden.until((id) => window.room.peer(id)?.browser, firefox.id), /^Firefox \d+$/);

        for (const tab of tabs) await tab.until(() => window.room.status.links === 2);
        await hub.kill();
        await hidden.until(() => window.room.status.problem?.code === "hub-unreachable");
        await edit("hubless");
        await converge(tabs, names);

        const reconnect = t.cutNetwork();
        for (const tab of tabs) await tab.untilEqual(() => window.room.peers, []);
        await edit("offline");
        for (const tab of [firefox, small]) {
            const [id, contents] = [tab.id, await tab.run(readEverything)];
            await tab.load();
            assert.equal(await tab.enter(), id);
            assert.deepEqual(await tab.run(readEverything), contents);
            assert.equal(contents.count, 2 * 7);
        }
        await edit("reloaded");

        reconnect();
        await t.hub(hub.port);
        for (const tab of tabs) await tab.run(() => void dispatchEvent(new Event("online")));
        await converge(tabs, names);
        for (const tab of tabs)
            assert.deepEqual(await tab.run(() => window.events.error.filter(({ code }) => /fork/.test(code))), []);

        await hidden.until((id) => window.room.peer(id) && (window.events.leave = []), small.id);
        await t.closeTab(small);
        await hidden.untilEqual(() => window.room.peers.map(({ id }) => id), [firefox.id]);
        assert.ok((await hidden.run(() => window.events.leave)).includes(small.id));
    },

    async "two people type into bound text fields, and no keystroke is lost or moved"(t) {
        const tabs = await t.linkedTabs(["chromium", "chromium"], (await t.hub()).link, {
            entry: "mesh-room/channels",
        });
        await tabs[0].run(() => window.room.channel("doc").text("text").set("[]😀\r\n()"));
        for (const [index, tab] of tabs.entries()) {
            await tab.run(() => {
                window.field = document.body.appendChild(document.createElement("textarea"));
                window.room.channel("doc").text("text").bind(window.field);
            });
            await tab.untilEqual(() => window.field.value, "[]😀 \n()");
            await tab.run((caret) => window.field.setSelectionRange(caret, caret), [1, 7][index]);
        }
        const words = ["aab😀é".repeat(12), "xy😁yß".repeat(12)];
        await Promise.all(
            tabs.map((tab, index) =>
                tab.run(async (word) => {
                    const { field } = window;
                    const replace = async (text, back) => {
                        field.setRangeText(text, field.selectionStart - back, field.selectionStart, "end");
                        field.dispatchEvent(new Event("input"));
                        // A call to the worker yields without a timer, which a hidden tab would throttle.
                        await window.room.channel("doc").presence.set({ caret: field.selectionStart });
                    };
                    for (const character of word) {
                        await replace(character + "?", 0);
                        await replace("", 1);
                    }
                }, words[index]),
            ),
        );
        const expected = `[${words[0]}]😀\r\n(${words[1]})`;
        for (const tab of tabs) {
            await tab.untilEqual(
                () => [window.room.channel("doc").text("text").value, window.field.value],
                [expected, expected.replace("\r", " ")],
            );
        }
        await tabs[1].untilEqual(() => window.room.channel("doc").presence.value, {
            [tabs[0].id]: { caret: 1 + words[0].length },
        });
        await tabs[0].run(() => window.room.leave());
        await tabs[1].untilEqual(() => window.room.channel("doc").presence.value, {});
    },

    async "removals, long values and operations replicate, and leaving waits for earlier writes"(t) {
        const [writer, reader] = await t.linkedTabs(["chromium", "chromium"], (await t.hub()).link);
        await reader.run(() => {
            window.operations = [];
            window.room.channel("doc").on("operation", (operation) => window.operations.push(operation));
        });
        await writer.run(editEverything, "a");
        await converge([writer, reader], ["a"]);
        const { author, stream, local, time } = await reader.run(() =>
            window.operations.find(({ stream }) => stream === "log"),
        );
        assert.deepEqual([author, stream, local, Math.abs(Date.now() - time) < 1e7], [writer.id, "log", false, true]);

        await writer.run(async () => {
            const doc = window.room.channel("doc");
            doc.counter("count").reset();
            doc.set("tags").delete({ name: "a" });
            doc.list("list").delete(0);
            doc.map("map").delete("a");
            doc.map("map").delete("inner");
            doc.register("last").set("r".repeat(300_000));
            doc.text("text").set("é".repeat(50_000));
            await window.room.leave();
        });
        assert.equal(
            await writer.run(() => window.codeOf(() => window.room.channel("doc").counter("count").add())),
            "closed",
        );
        await writer.enter();
        for (const tab of [writer, reader]) {
            await tab.untilEqual(
                `async () => {
                const { log, last, text, ...rest } = await (${readEverything})();
                return [rest, last === "r".repeat(300000), text === "é".repeat(50000)];
            }`,
                [{ count: 0, tags: [], list: [["a"]], map: {}, likes: 0 }, true, true],
            );
        }
    },
};
