// Deltas, positions, undo and bindings, with the keys and the editors of a real browser.
import assert from "node:assert/strict";
import { Story } from "../Rooms/story.js";
import { serveApplication } from "./support/site.js";

const CONTROL = 2;
const SHIFT = 8;

function press(tab, key, modifiers) {
    const event = { key, code: `Key${key.toUpperCase()}`, windowsVirtualKeyCode: key.toUpperCase().charCodeAt(0) };
    return tab.call("Input.dispatchKeyEvent", { type: "rawKeyDown", modifiers, ...event });
}

/** Runs stories with a site for each profile, and real fields, storage and links. */
async function runStories(t, seeds, stepCount) {
    const [{ link }, sites] = [await t.hub(), new Map()];
    async function open(profile) {
        if (!sites.has(profile)) sites.set(profile, await serveApplication());
        t.defer(() => sites.get(profile).close());
        const tab = await t.page("chromium", sites.get(profile).url);
        await tab.run(async () => {
            const [library, { Application }] = await Promise.all(
                ["mesh-room", "/rooms/application.js"].map(window.load),
            );
            window.application = new Application(
                library,
                document.body.appendChild(document.createElement("textarea")),
            );
        });
        const call = (...message) => tab.run((method, ...args) => window.application[method](...args), ...message);
        return { call, close: () => t.closeTab(tab) };
    }
    for (const seed of seeds) {
        // All tabs share one network, so one outage cannot end before another.
        const story = new Story(seed, { link, open, cut: () => () => {} });
        await story.run(stepCount).catch((error) => {
            throw new Error(`seed ${seed}, after ${story.transcript.join(", ")}`, { cause: error });
        });
        assert.ok(story.counts["items checked"] > 0);
        await story.close();
    }
}

export const tests = {
    async "a generated story loses nothing"(t) {
        await runStories(t, [3], 25);
    },

    async "an edit that has failed leaves nothing to undo"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const result = await tab.run(async () => {
            const text = window.room.channel("doc").text("body");
            await text.insert(0, "kept");
            const history = text.history();
            const code = await text.replace(0, 2, "x".repeat(9e6)).catch((error) => error.code);
            return [code, history.canUndo, history.undo() ?? null, text.value];
        });
        assert.deepEqual(result, ["too-large", false, null, "kept"]);
    },

    async "a peer's edit arrives where it was made, and positions follow it"(t) {
        const [writer, reader] = await t.linkedTabs(["chromium", "chromium"], (await t.hub()).link);
        const position = await writer.run(async () => {
            window.text = window.room.channel("doc").text("body");
            await window.text.insert(0, "ééééé");
            return window.text.position(3);
        });
        await reader.untilEqual(() => window.room.channel("doc").text("body").value, "ééééé");
        await reader.run(async (position) => {
            const text = window.room.channel("doc").text("body");
            window.cursors = [text.cursor(1), await text.locate(position)];
            window.changes = [];
            await new Promise((resolve) => text.watch((_, change) => resolve(change && window.changes.push(change))));
        }, position);
        await writer.run(() => Promise.all([window.text.insert(2, "é"), window.text.delete(5)]));
        const changes = [
            { index: 2, removed: 0, inserted: "é", local: false },
            { index: 5, removed: 1, inserted: "", local: false },
        ];
        await reader.untilEqual(() => [window.changes, window.cursors.map(({ index }) => index)], [changes, [1, 4]]);
        const others = await reader.run(async (position) => {
            const list = window.room.channel("doc").list("list");
            await list.push("a", { b: 1 });
            const history = list.history();
            await list.delete(1);
            const found = [await list.locate(position), await window.codeOf(() => list.locate("nonsense"))];
            return [found, history.undo(), list.value, history.canUndo, history.canRedo];
        }, position);
        assert.deepEqual(others, [[null, "bad-argument"], 2, ["a", { b: 1 }], false, true]);
    },

    async "the undo keys of a bound field revert only the user's input, and the binding ends with the room"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        await tab.run(async () => {
            window.text = window.room.channel("doc").text("body");
            window.field = document.body.appendChild(document.createElement("textarea"));
            window.unbind = window.text.bind(window.field);
            await window.text.ready;
            window.field.focus();
        });
        const values = () => [window.text.value, window.field.value];
        await tab.call("Input.insertText", { text: "mine" });
        await tab.run(() => window.text.insert(2, "+"));
        await press(tab, "z", CONTROL);
        await tab.untilEqual(values, ["+", "+"]);
        await press(tab, "z", CONTROL | SHIFT);
        await tab.untilEqual(values, ["mi+ne", "mi+ne"]);
        await tab.call("Input.imeSetComposition", { text: "ni", selectionStart: 2, selectionEnd: 2 });
        const states = await tab.run(async () => {
            await window.room.leave();
            const wasReadOnly = window.field.readOnly;
            window.unbind();
            return [window.text.value, wasReadOnly, window.field.readOnly];
        });
        assert.deepEqual(states, ["mi+neni", true, false]);
    },

    async "input replaces all of a selection, and is stored after a composition that a script has interrupted"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        await tab.run(async () => {
            window.text = window.room.channel("doc").text("body");
            window.field = document.body.appendChild(document.createElement("textarea"));
            await window.text.set("cat hat");
            window.text.bind(window.field);
            await new Promise((resolve) => window.text.watch((_, change) => resolve((window.change = change))));
            window.field.focus();
            window.field.select();
        });
        await tab.call("Input.insertText", { text: "cat bat" });
        await tab.untilEqual(() => window.change, { index: 0, removed: 7, inserted: "cat bat", local: true });
        await tab.call("Input.imeSetComposition", { text: "n", selectionStart: 1, selectionEnd: 1 });
        await tab.run(async () => {
            document.body.append(window.field);
            window.field.focus();
            await window.text.insert(0, "R");
        });
        await tab.call("Input.insertText", { text: "x" });
        await tab.untilEqual(() => [window.text.value, window.field.value], ["Rcat batnx", "Rcat batnx"]);
    },

    async "an input method changes only what differs, and its word stays where it is"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        await tab.run(async () => {
            window.text = window.room.channel("doc").text("body");
            window.field = document.body.appendChild(document.createElement("textarea"));
            await window.text.set("hello");
            window.text.bind(window.field);
            await null;
            window.field.focus();
        });
        const values = () => [window.text.value, window.field.value];
        const caret = { selectionStart: 5, selectionEnd: 5 };
        await tab.call("Input.imeSetComposition", { text: "hello", ...caret, replacementStart: 0, replacementEnd: 5 });
        await tab.run(() => window.text.insert(2, "X"));
        await tab.call("Input.insertText", { text: "hello!" });
        await tab.untilEqual(values, ["heXllo!", "heXllo!"]);
        await tab.call("Input.imeSetComposition", { text: "にほ", selectionStart: 2, selectionEnd: 2 });
        await tab.run(() => window.text.insert(7, "+"));
        await tab.call("Input.insertText", { text: "日本" });
        await tab.untilEqual(values, ["heXllo!+日本", "heXllo!+日本"]);
    },

    async "deleting a key inside an assigned object clears the text under it"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const left = await tab.run(async () => {
            const map = window.room.channel("doc").map("map");
            const card = await (await window.load("mesh-room")).chain(map).get("card").put({ title: "a" });
            const texts = ["card/first", "card/second", "card/third"].map((key) => map.text(key));
            const view = () => [map.keys(), ...texts.map(({ value }) => value)];
            await Promise.all(texts.map((text) => text.set("secret")));
            await Promise.all([map.delete("card/first"), card.get("second").delete()]);
            return [view(), await card.delete().then(view)];
        });
        assert.deepEqual(left, [
            [["card", "card/third"], "", "", "secret"],
            [[], "", "", ""],
        ]);
    },

    async "CodeMirror shares the editor's document and cursors, and undoes only its own edits"(t) {
        const { link } = await t.hub(0, "--web", "/usr/share/javascript");
        const [plain, rich] = [
            await t.page("chromium", link.replace("/#", "/editor.html#")),
            await t.page("chromium", link.replace("/#", "/codemirror.html#")),
        ];
        const value = () => document.querySelector(".CodeMirror")?.CodeMirror.getValue();
        await rich.untilEqual(value, "");
        // CodeMirror notices its initial focus after 20 ms, and discards any input from before.
        await rich.until(() => document.querySelector(".CodeMirror-focused") !== null);
        await rich.call("Input.insertText", { text: "mine" });
        await rich.untilEqual(value, "mine");
        await plain.untilEqual(() => document.querySelector("#text").value, "mine");
        await plain.until(() => document.querySelector(".cursor") !== null);
        await plain.run(() => document.querySelector("#text").setSelectionRange(4, 4));
        await plain.show();
        await plain.call("Input.insertText", { text: "\ntheirs" });
        await rich.untilEqual(value, "mine\ntheirs");
        await rich.show();
        await rich.until(() => document.querySelector(".CodeMirror-widget .cursor") !== null);
        await press(rich, "z", CONTROL);
        await plain.untilEqual(() => document.querySelector("#text").value, "\ntheirs");
    },
};

export const longTests = {
    async "eight generated stories lose nothing"(t) {
        await runStories(
            t,
            Array.from({ length: 8 }, (_, index) => index + 1),
            40,
        );
    },
};
