import assert from "node:assert/strict";
import { eventually } from "./support/wait.js";

async function deliverToAll(t, count) {
    const tabs = await t.linkedTabs(Array(count).fill("chromium"), (await t.hub()).link);
    await Promise.all(
        tabs.map((tab) =>
            tab.run(() => Promise.all(Array.from({ length: 20 }, (_, number) => window.room.send(number)))),
        ),
    );
    for (const tab of tabs) {
        const expected = tabs
            .filter((other) => other !== tab)
            .flatMap(({ id }) => Array.from({ length: 20 }, (_, number) => `${number},${id}`));
        await tab.untilEqual(() => window.events.message.map(String).sort(), expected.sort());
    }
}

export const tests = {
    async "three tabs share messages, state, the DHT, the vault and Raft"(t) {
        const tabs = await t.linkedTabs(["chromium", "firefox", "chromium"], (await t.hub()).link);
        const [first, second, third] = tabs;

        await second.run(() => void window.room.topic("moves").subscribe(() => {}));
        await third.run(
            () =>
                void window.room
                    .topic("moves")
                    .subscribe((data, from) => (window.move = [data.length, data[999_999], from])),
        );
        await first.run(async (to) => {
            await window.room.send("only you", { to });
            await window.room
                .topic("moves")
                .send(new Uint8Array(1_000_000).fill(7), { to: window.room.peers.map(({ id }) => id) });
            await window.room.send({ all: true });
        }, second.id);
        await second.untilEqual(
            () => window.events.message,
            [
                ["only you", first.id],
                [{ all: true }, first.id],
            ],
        );
        await third.untilEqual(
            () => [window.events.message, window.move],
            [[[{ all: true }, first.id]], [1_000_000, 7, first.id]],
        );
        assert.equal(await first.run(() => window.codeOf(() => window.room.send(1, { to: "n1" }))), "no-route");

        await third.run(
            () => void window.room.state.watch("score", (score) => (window.scores ??= []).push(score ?? "none")),
        );
        await first.run(() => window.room.state.assign({ score: 1, ["__proto__"]: { polluted: true } }));
        await third.untilEqual(() => window.scores, ["none", 1]);
        await second.until(() => window.room.state.keys().length === 2);
        await second.run(() => window.room.state.delete("score"));
        await third.untilEqual(
            () => [window.scores, window.room.state.keys(), !window.room.state.value.polluted],
            [["none", 1, "none"], ["__proto__"], true],
        );

        // The third tab is a client of the other two.
        const [owner, reader] = await Promise.all([first, second].map((tab) => tab.run(() => window.room.key)));
        assert.deepEqual(await eventually(first, (key) => window.room.storage.create([key]), reader), [owner, reader]);
        await eventually(first, () => window.room.dht.put("key", [1], { ttl: 3_600_000 }));
        assert.deepEqual(await eventually(second, () => window.room.dht.get("key")), [1]);
        await eventually(second, () => window.room.dht.delete("key"));
        assert.equal(await eventually(third, () => window.room.dht.get("key")), undefined);

        const read = (owner) => window.room.vault.get("diary", { owner });
        await eventually(first, () => window.room.vault.put("diary", "secret"));
        await assert.rejects(eventually(second, read, owner), { code: "forbidden" });
        await eventually(first, (key) => window.room.vault.grant("diary", key), reader);
        assert.equal(await eventually(second, read, owner), "secret");
        for (const wrong of [reader.slice(1), second.id])
            await assert.rejects(eventually(first, read, wrong), { code: "bad-argument" });
        await eventually(first, (key) => window.room.vault.revoke("diary", key), reader);
        await eventually(first, () => window.room.vault.put("diary", "another secret"));
        await assert.rejects(eventually(second, read, owner), { code: "forbidden" });

        await eventually(first, () => window.room.raft.create());
        await eventually(second, () => window.room.raft.set("lock", "free"));
        const swaps = await Promise.all(
            tabs.map((tab) => eventually(tab, () => window.room.raft.compareAndSwap("lock", "free", window.room.id))),
        );
        const holder = await eventually(third, () => window.room.raft.get("lock"));
        assert.ok(tabs.some(({ id }) => id === holder));
        assert.ok(tabs.every(({ id }, index) => !swaps[index] || id === holder));
        await first.until(() => window.room.raft.leader);

        const id = second.id;
        await second.load();
        assert.equal(await second.enter(), id);
        assert.deepEqual(await second.run(() => window.room.state.keys()), ["__proto__"]);
        for (const tab of tabs) await tab.until(() => window.room.status.links === 2);
        await eventually(first, (key) => window.room.vault.grant("diary", key), reader);
        assert.equal(await eventually(second, read, owner), "another secret");
    },

    async "a tab that has just joined finds the values, and the Raft group, of the others"(t) {
        const { link } = await t.hub();
        const [first, late] = [await t.tab("chromium", link), await t.page("chromium")];
        await eventually(first, () => Promise.all([window.room.storage.create(), window.room.raft.create()]));
        await eventually(first, () => window.room.dht.put("key", "old"));
        const found = await eventually(
            late,
            async (link) => {
                if (!window.room) await window.enter(link, {});
                const { dht, raft, storage } = window.room;
                return (
                    await Promise.all([dht.get("key"), dht.put("new", "kept"), storage.create(), raft.create()])
                )[0];
            },
            link,
        );
        assert.equal(found, "old");
        assert.equal(await eventually(first, () => window.room.dht.get("new")), "kept");
        await late.untilEqual(() => window.room.raft.leader, first.id);
    },

    "five tabs deliver every broadcast exactly once": (t) => deliverToAll(t, 5),
};

export const longTests = {
    async "a minority of the replicas refuses a revocation, a write and a read, and a majority keeps them"(t) {
        const tabs = await t.linkedTabs(Array(4).fill("chromium"), (await t.hub()).link);
        const [owner, second, third, client] = tabs;
        const keys = await Promise.all(tabs.map((tab) => tab.run(() => window.room.key)));
        const read = (owner) => window.room.vault.get("diary", { owner });
        await eventually(owner, (keys) => window.room.storage.create(keys), keys.slice(1, 3));
        await eventually(owner, () => window.room.vault.put("diary", "secret"));
        await eventually(owner, (key) => window.room.vault.grant("diary", key), keys[3]);
        assert.equal(await eventually(client, read, keys[0]), "secret");

        for (const tab of [second, third]) await tab.run(() => window.room.leave());
        const codes = await owner.run((key) => {
            const { dht, vault } = window.room;
            const calls = [() => vault.revoke("diary", key), () => vault.get("none"), () => dht.get("none")];
            return Promise.all([...calls, () => dht.put("key", "lone")].map(window.codeOf));
        }, keys[3]);
        for (const code of codes) assert.match(code, /^(unavailable|outcome-unknown)$/);

        await second.enter();
        await eventually(owner, () => window.room.dht.put("key", "last"));
        await third.enter();
        await eventually(owner, (key) => window.room.vault.revoke("diary", key), keys[3]);
        await eventually(owner, () => window.room.vault.put("diary", "later"));
        await owner.run(() => window.room.leave());
        assert.equal(await eventually(client, () => window.room.dht.get("key")), "last");
        await assert.rejects(eventually(client, read, keys[0]), { code: "forbidden" });
    },

    "fifteen tabs deliver every broadcast exactly once": (t) => deliverToAll(t, 15),
};
