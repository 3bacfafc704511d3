// What the tabs of one profile have saved, and what an application can do with it.
import assert from "node:assert/strict";
import { eventually } from "./support/wait.js";

async function read() {
    const log = window.room.channel("doc").log("log");
    await log.ready;
    return [log.value.map(({ value }) => value), window.room.state.value];
}

const write = (word) =>
    Promise.all([window.room.channel("doc").log("log").append(word), window.room.state.set(word, 1)]);

export const tests = {
    async "a new tab has what any other has saved, whether that is open or closed"(t) {
        const [{ link }, offline] = [await t.hub(), { signalling: "manual" }];
        const [first, second, third] = [
            await t.tab("chromium", link, offline),
            await t.tab("chromium", link, offline),
            await t.tab("chromium", link, offline),
        ];
        await second.run(write, "closed");
        await third.run(write, "open");
        for (const tab of [first, second]) await tab.run(() => window.room.leave());
        // The small build cannot merge shared state, and must leave that to the next start.
        await (
            await t.tab("chromium", link, { ...offline, entry: "mesh-room/channels" })
        ).run(() => window.room.leave());
        const later = await t.tab("chromium", link, offline);
        assert.equal(later.id, first.id);
        assert.deepEqual(await later.run(read), [["closed", "open"], { closed: 1, open: 1 }]);
    },

    async "what belongs to a tab's key is in the next tab, which names the key that may edit it"(t) {
        const [{ link }, offline] = [await t.hub(), { signalling: "manual" }];
        const tabs = [];
        while (tabs.length < 3) tabs.push(await t.tab("chromium", link, offline));
        const keys = await Promise.all(tabs.map((tab) => tab.run(() => window.room.key)));
        const readPlans = async (creator = window.room.key) => {
            const text = window.room.closedChannel("plans", creator).text("text");
            await text.ready;
            return [text.value, window.room.otherKeys, window.events.error.map(({ code }) => code)];
        };
        await tabs[0].run(readPlans);
        await tabs[1].run(() => window.room.closedChannel("plans", window.room.key).text("text").set("closed"));
        await tabs[2].run(() => window.room.storage.create());
        await eventually(tabs[2], () => window.room.vault.put("diary", "secret"));
        for (const tab of tabs.slice(0, 2)) await tab.run(() => window.room.leave());
        const next = await t.tab("chromium", link, offline);
        assert.deepEqual(await next.run(readPlans), ["closed", [], []]);

        for (const tab of [tabs[2], next]) await tab.run(() => window.room.leave());
        const last = await t.tab("chromium", link, offline);
        assert.equal(await eventually(last, () => window.room.vault.get("diary")), "secret");
        assert.deepEqual(await last.run(readPlans, keys[1]), ["closed", [keys[1]], ["other-keys"]]);
        const edit = (key) => window.codeOf(() => window.room.closedChannel("plans", key).text("text").set("edited"));
        assert.equal(await last.run(edit, keys[1]), "forbidden");
        const enter = (key) =>
            last.run((link, options) => window.codeOf(() => window.enter(link, options)), link, { ...offline, key });
        assert.deepEqual([await enter(keys[0]), await enter(keys[1])], ["not-found", "no error"]);
        assert.equal(await last.run(edit, keys[1]), "no error");
    },

    async "data is erased only while no tab has it open, and an export brings it back"(t) {
        const { link } = await t.hub();
        const tab = await t.tab("chromium", link);
        await tab.run(write, "kept");
        const results = await tab.run(async (link) => {
            const { erase, join, requestPersistence } = await window.load("mesh-room");
            window.exported = await window.room.export();
            const results = [typeof (await requestPersistence()), await window.codeOf(() => erase(link))];
            await window.room.leave();
            await erase(link);
            results.push((await indexedDB.databases()).length);
            return [...results, await window.codeOf(() => join(link, { import: window.exported.slice(0, -1) }))];
        }, link);
        assert.deepEqual(results, ["boolean", "store-in-use", 0, "bad-argument"]);
        assert.notEqual(await tab.run((link) => window.enter(link, { import: window.exported }), link), tab.id);
        await tab.load();
        await tab.enter();
        assert.deepEqual(await tab.run(read), [["kept"], { kept: 1 }]);
    },
};
