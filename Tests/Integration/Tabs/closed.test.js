import assert from "node:assert/strict";

function open(creator) {
    window.plans = window.room.closedChannel("plans", creator);
    window.notes = window.plans.log("notes");
    window.append = (text) => window.codeOf(() => window.notes.append(text));
}

function read() {
    return [window.plans.role ?? "none", ...window.notes.value.map(({ value }) => value)];
}

export const longTests = {
    async "only members get a closed channel, and a removal withdraws the edits that the creator has not seen"(t) {
        const { link } = await t.hub();
        // Tabs that share their storage would see each other's edits at their next start.
        const creator = await t.tab("chromium", link, { entry: "mesh-room/channels", host: "127.0.0.1" });
        const writer = await t.tab("chromium", link, { entry: "mesh-room/channels" });
        await creator.until(() => window.room.status.links === 1);
        const reader = await t.tab("chromium", await creator.run(() => window.room.invite({ role: "reader" })));
        const tabs = [creator, writer, reader];
        const keys = await Promise.all(tabs.map((tab) => tab.run(() => window.room.key)));
        const append = (tab, text) => tab.run((text) => window.append(text), text);
        const add = (tab, key, role) => tab.run((...args) => window.codeOf(() => window.plans.add(...args)), key, role);
        for (const tab of [creator, reader]) await tab.run(open, keys[0]);
        await append(creator, "first");
        await add(creator, keys[1], "writer");

        await writer.run(open, keys[0]);
        await writer.untilEqual(read, ["writer", "first"]);
        await append(writer, "second");
        await creator.untilEqual(read, ["writer", "first", "second"]);
        assert.equal(await add(writer, keys[2], "reader"), "forbidden");
        assert.deepEqual(await reader.run(read), ["none"]);
        assert.deepEqual(await writer.run(() => window.room.channel("plans").log("notes").value), []);

        // A role in a channel grants no more than the pass does.
        await add(creator, keys[2], "writer");
        await reader.untilEqual(read, ["writer", "first", "second"]);
        assert.equal(await append(reader, "refused"), "forbidden");

        await creator.run(() => window.plans.presence.set("here"));
        await writer.untilEqual(() => window.plans.presence.value, { [creator.id]: "here" });
        await creator.run(() => window.room.leave());
        await append(writer, "unseen");
        await reader.untilEqual(read, ["writer", "first", "second", "unseen"]);
        const reconnect = t.cutNetwork();
        await creator.enter();
        await creator.run(open, keys[0]);
        await creator.run((key) => window.plans.remove(key), keys[1]);
        await append(creator, "secret");
        reconnect();
        await reader.untilEqual(read, ["writer", "first", "second", "secret"]);
        await reader.until(() => window.events.error.some(({ code }) => code === "withdrawn"));
        await writer.untilEqual(read, ["none", "first", "second", "unseen"]);
        assert.equal(await append(writer, "refused"), "forbidden");
    },
};
