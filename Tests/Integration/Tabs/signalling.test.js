import assert from "node:assert/strict";
import { until } from "./support/wait.js";

/** Nothing listens at its host, and no test contacts it. */
const LINK = `http://localhost/#room=mine&secret=${"5".repeat(64)}`;

/** Opens a tab whose signals wait in `window.signals`. */
async function manualTab(t, browser, options) {
    const tab = await t.tab(browser, LINK, { signalling: "manual", ...options });
    tab.key = await tab.run(() => {
        window.signals = [];
        return window.room.on("signal", (signal) => window.signals.push(signal)).key;
    });
    return tab;
}

/** Lets `first` offer to `second`, carries their signals until they are linked, and returns the kinds of those. */
async function link(first, second) {
    const kinds = [];
    await first.run((key) => window.room.connect(key), second.key);
    await until(async () => {
        for (const [from, to] of [
            [first, second],
            [second, first],
        ]) {
            for (const signal of await from.run(() => window.signals.splice(0))) {
                assert.equal(signal.to, to.key);
                kinds.push(signal.kind);
                await to.run((text) => window.room.receiveSignal(text), signal.text);
            }
        }
        return first.run((id) => window.room.peer(id)?.link === "direct", second.id);
    }, "a link");
    return kinds;
}

export const tests = {
    async "tabs link by the signals that the application carries, and a third needs one exchange"(t) {
        const [first, second] = [await manualTab(t, "chromium"), await manualTab(t, "chromium")];
        await first.run((key) => window.room.connect(key), second.key);
        const { text } = await first.until(() => window.signals.pop());
        const receive = (text) => window.codeOf(() => window.room.receiveSignal(text));
        assert.equal(await first.run(receive, text), "bad-argument");
        assert.equal(await second.run(receive, text.slice(0, -8)), "bad-argument");

        // A new offer replaces the one that was never delivered.
        assert.deepEqual(await link(first, second), ["offer", "answer"]);
        const third = await manualTab(t, "firefox", { trickle: true, entry: "mesh-room/channels" });
        assert.ok((await link(third, second)).includes("candidate"));
        for (const tab of [first, second, third])
            await tab.untilEqual(() => [window.room.status.links, window.room.status.hub], [2, "unused"]);
    },

    async "tabs of one origin link without a server, also after a reload, and another room stays apart"(t) {
        const options = { signalling: "local" };
        const stranger = await t.tab("chromium", LINK.replace("mine", "other"), options);
        const tabs = await t.linkedTabs(["chromium", "chromium", "chromium"], LINK, options);
        await tabs[0].load();
        await tabs[1].run(() => window.room.channel("doc").counter("count").add());
        await tabs[0].enter();
        await tabs[0].untilEqual(
            () => [window.room.status.links, window.room.channel("doc").counter("count").value],
            [2, 1],
        );
        assert.deepEqual(await stranger.run(() => [window.room.peers, window.events.error]), [[], []]);
        const connect = () => window.codeOf(() => window.room.connect(window.room.key));
        assert.equal(await stranger.run(connect), "unsupported");
        await t.linkedTabs(["firefox", "firefox"], LINK, options);
    },

    async "a tab is in the global network only while it is alone in its own"(t) {
        const { link } = await t.hub();
        const network = new URLSearchParams(new URL(link).hash.slice(1)).get("room");
        const read = () => {
            const { network, allowsFallback, status } = window.room;
            return [network, allowsFallback, status.network, status.isFallback];
        };
        const first = await t.tab("chromium", `${link}&fallback=1`);
        await first.untilEqual(read, [network, true, "global", true]);
        const second = await t.tab("chromium", link);
        await first.untilEqual(read, [network, true, network, false]);
        assert.deepEqual(await second.run(read), [network, false, network, false]);
    },

    async "sync() can wait for a peer that has not yet returned to a restarted hub"(t) {
        const hub = await t.hub();
        const first = await t.tab("chromium", hub.link);
        await first.run(() => window.room.state.set("key", 1));
        const alone = () => window.codeOf(() => window.room.sync({ peers: 1, timeout: 50 }));
        assert.equal(await first.run(alone), "unavailable");
        await hub.kill();
        const second = await t.tab("chromium", hub.link);
        await t.hub(hub.port);
        const read = async () => [await window.room.sync({ peers: 1, timeout: 90_000 }), window.room.state.get("key")];
        assert.deepEqual(await second.run(read), [[first.id], 1]);
    },

    async "sync() waits for the peers of a new tab, exchanges channels and state, and says what is missing"(t) {
        const hub = await t.hub();
        const first = await t.tab("chromium", hub.link);
        const write = async (value, options) => {
            window.room.channel("doc").log("log").append(value);
            window.room.channel(`only ${value}`).counter("count").add();
            window.room.state.set(value, 1);
            const peers = await window.room.sync({
                ...options,
                timeout: 90_000,
                channels: [window.room.channel("doc")],
            });
            const log = window.room.channel("doc").log("log");
            await log.ready;
            return [peers, log.value.map(({ value }) => value), Object.keys(window.room.state.value).sort()];
        };
        assert.deepEqual(await first.run(write, "a", { peers: 0 }), [[], ["a"], ["a"]]);
        const second = await t.tab("chromium", hub.link, { host: "127.0.0.1" });
        assert.deepEqual(await second.run(write, "b"), [[first.id], ["a", "b"], ["a", "b"]]);
        // The peer has not opened the other channel.
        assert.deepEqual(await second.run(() => window.room.sync({ timeout: 90_000, peers: 0 })), []);
        await second.run(() => window.room.leave());
        await first.untilEqual(() => window.room.peers, []);
        assert.deepEqual(
            await first.run(() => [window.room.channel("doc").log("log").value.length, window.room.state.get("b")]),
            [2, 1],
        );

        // A reader cannot pass on shared state, so a new tab never gets the key that only the reader has.
        const reader = await t.tab("chromium", await first.run(() => window.room.invite({ role: "reader" })));
        assert.deepEqual(await reader.run(() => window.room.sync({ timeout: 90_000 })), [first.id]);
        await first.run(() => window.room.leave());
        const late = await t.tab("chromium", hub.link, { persist: false });
        await late.untilEqual(() => window.codeOf(() => window.room.sync({ timeout: 500 })), "unsynced");

        await hub.kill();
        await second.enter();
        assert.equal(await second.run(() => window.codeOf(() => window.room.sync({ timeout: 1 }))), "unavailable");
    },
};
