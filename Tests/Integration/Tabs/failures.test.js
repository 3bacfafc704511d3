import assert from "node:assert/strict";

function join(link, options) {
    return window.codeOf(async () => (await (await window.load("mesh-room")).join(link, options)).leave());
}

export const tests = {
    async "a join that cannot work gives its cause"(t) {
        const [{ link }, site] = [await t.hub(), await t.site()];
        const page = await t.page("chromium", site.url.replace("localhost", "insecure.test"));
        assert.equal(await page.run(join, link, {}), "insecure-context");
        await page.load(site.url);
        const cases = [
            [null, {}, "bad-link"],
            ["hello", {}, "bad-link"],
            [link.slice(0, -1), {}, "bad-link"],
            [link, { nmae: "" }, "bad-argument"],
            [link, { signalling: "none" }, "bad-argument"],
            [link, { trickle: true }, "bad-argument"],
            [link, { wasm: "/missing.wasm" }, "load-failed"],
            [link, { wasm: "/" }, "load-failed"],
            [link, { iceServers: [{ urls: "http://localhost" }] }, "bad-argument"],
            [link, { persist: false }, "no error"],
        ];
        for (const [text, options, code] of cases)
            assert.equal(await page.run(join, text, options), code, JSON.stringify([text, options]));
        assert.deepEqual(await page.run(() => indexedDB.databases()), []);
    },

    async "a reader's edits are refused and undone, and an invitation expires"(t) {
        const owner = await t.tab("chromium", (await t.hub()).link);
        const [forReader, brief] = await owner.run(async () => {
            await window.room.channel("doc").text("text").set("😀");
            return Promise.all([window.room.invite({ role: "reader" }), window.room.invite({ lifetime: 1000 })]);
        });
        const reader = await t.tab("chromium", forReader);
        await reader.untilEqual(() => window.room.channel("doc").text("text").value, "😀");
        const codes = await reader.run(() => {
            const { room } = window;
            const [doc, text] = [room.channel("doc"), room.channel("doc").text("text")];
            return Promise.all(
                [
                    () => text.insert(1, "x"),
                    () => text.delete(0, 3),
                    () => text.insert(0, "\ud800"),
                    () => doc.counter("c").add(0.5),
                    () => doc.log("l").append(undefined),
                    () => room.channel(""),
                    () => room.on("jion", () => {}),
                    () => room.send(1, { to: {} }),
                    () => text.insert(0, "x"),
                    () => doc.map("m").set("k", 1),
                    () => room.state.set("k", 1),
                    () => room.invite({ role: "writer" }),
                ].map(window.codeOf),
            );
        });
        assert.deepEqual(codes, [...Array(8).fill("bad-argument"), ...Array(4).fill("forbidden")]);
        assert.deepEqual(
            await reader.run(() => {
                const doc = window.room.channel("doc");
                return [doc.text("text").value, doc.map("m").value, window.room.state.value];
            }),
            ["😀", {}, {}],
        );
        await reader.untilEqual(join, "pass-expired", brief, { persist: false });
    },

    async "a long text replaces the old one in one change, or is refused and leaves it intact"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const results = await tab.run(async () => {
            const doc = window.room.channel("doc");
            const [top, inner, lengths] = [doc.text("top"), doc.map("notes").text("inner"), []];
            await Promise.all([top.set("old"), inner.set("old")]);
            await new Promise((resolve) => top.watch((text) => resolve(lengths.push(text.length))));
            const long = "Z".repeat(40_000);
            const writes = [() => top.set(long), () => inner.set(long.repeat(220)), () => doc.counter("n").add()];
            return [...(await Promise.all(writes.map(window.codeOf))), lengths];
        });
        assert.deepEqual(results, ["no error", "too-large", "no error", [3, 40_000]]);
        const read = () => {
            const doc = window.room.channel("doc");
            return [doc.text("top").value.length, doc.map("notes").text("inner").value];
        };
        await tab.untilEqual(read, [40_000, "old"]);
        await tab.run(() => window.room.leave());
        await tab.enter();
        await tab.untilEqual(read, [40_000, "old"]);
    },

    async "a refused deletion of a map key leaves the text under it"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const failures = await tab.run(async () => {
            const root = window.room.channel("doc").map("map");
            const failures = [];
            for (const name of ["loaded", "loading"]) {
                const text = root.text(name);
                const write = text.set("kept");
                if (name === "loaded") await write;
                const code = await window.codeOf(() => root.assign({ [name]: undefined, large: "v".repeat(9 << 20) }));
                await Promise.all([write, text.insert(0, "")]);
                if (code !== "too-large" || text.value !== "kept") failures.push(`${name}: ${code}, ${text.value}`);
            }
            return failures;
        });
        assert.deepEqual(failures, []);
    },

    async "the DHT stores a value of 256 KiB, and calls a longer one too large"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const codes = await tab.run(async () => {
            await window.room.storage.create();
            const put = (length) => window.codeOf(() => window.room.dht.put("key", "v".repeat(length)));
            return [await put(256 * 1024), await put(256 * 1024 + 1)];
        });
        assert.deepEqual(codes, ["no error", "too-large"]);
    },

    async "options that would be ignored are refused"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const codes = await tab.run(async () => {
            const [{ checkIceServers, join }, { room }] = [await window.load("mesh-room"), window];
            const methods = [
                (options) => join(room.link, options),
                (options) => checkIceServers([], options),
                (options) => room.invite(options),
                (options) => room.sync(options),
                (options) => room.send(1, options),
                (options) => room.dht.put("k", 1, options),
                (options) => room.vault.put("k", 1, options),
                (options) => room.vault.get("k", options),
                (options) => room.vault.delete("k", options),
                (options) => room.media.start(options),
                (options) => room.media.share(new MediaStream(), options),
            ];
            const mistakes = ["reader", 1000, null, [], { rol: "reader" }];
            return Promise.all(methods.flatMap((call) => mistakes.map((bad) => window.codeOf(() => call(bad)))));
        });
        assert.deepEqual([...new Set(codes)], ["bad-argument"]);
    },

    async "an assignment to shared state that is partly too large changes nothing"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const results = await tab.run(async () => {
            const { state } = window.room;
            const [key, value] = ["k".repeat(512), "v".repeat(24 * 1024)];
            await state.assign({ old: 1, [key]: value });
            const codes = [];
            for (const large of [{ [key + "k"]: 1 }, { [key]: value + "v" }])
                codes.push(await window.codeOf(() => state.assign({ old: undefined, ...large })));
            await state.set("later", 1);
            return [codes, state.get("old")];
        });
        assert.deepEqual(results, [["too-large", "too-large"], 1]);
    },

    async "a full store closes the room, and keeps every write that had resolved"(t) {
        const [{ link }, site, tab] = [await t.hub(), await t.site(), await t.page("chromium")];
        const origin = new URL(site.url).origin;
        await tab.call("Storage.overrideQuotaForOrigin", { origin, quotaSize: 500_000 });
        await tab.run((link) => window.enter(link, {}), link);
        const [code, saved] = await tab.run(async () => {
            let saved = 0;
            const code = await window.codeOf(async () => {
                for (; saved < 500; saved++)
                    await window.room
                        .channel("doc")
                        .log("log")
                        .append(crypto.getRandomValues(new Uint8Array(30_000)));
            });
            return [code, saved];
        });
        assert.deepEqual([code, saved > 0], ["store-full", true]);
        assert.deepEqual(await tab.run(() => [window.room.status.closed, window.events.error.at(-1).code]), [
            true,
            "store-full",
        ]);
        await tab.call("Storage.overrideQuotaForOrigin", { origin });
        await tab.run((link) => window.enter(link, {}), link);
        await tab.untilEqual(() => window.room.channel("doc").log("log").value.length, saved);
    },
};

export const longTests = {
    async "a database that does not answer closes the room"(t) {
        const tab = await t.tab("chromium", (await t.hub()).link);
        const codes = await tab.run(async () => {
            const counter = window.room.channel("doc").counter("count");
            await counter.add();
            const opening = indexedDB.open((await indexedDB.databases())[0].name);
            await new Promise((resolve) => (opening.onsuccess = resolve));
            // A transaction that always has a request keeps all others waiting.
            const store = opening.result.transaction("records", "readwrite").objectStore("records");
            const hold = () => window.room.status.closed || (store.count().onsuccess = hold);
            hold();
            await new Promise((resolve) => store.count().addEventListener("success", resolve));
            const code = await window.codeOf(() => counter.add());
            await window.room.leave();
            return [code, window.room.status.problem.code];
        });
        assert.deepEqual(codes, ["store-failed", "store-failed"]);
    },

    async "peers that cannot reach each other report that there is no path, and link once they can"(t) {
        const { link } = await t.hub();
        const reconnect = t.cutNetwork();
        const tabs = [await t.tab("chromium", link), await t.tab("firefox", link)];
        for (const tab of tabs) await tab.until(() => window.events.error.some(({ code }) => code === "no-path"));
        reconnect();
        for (const tab of tabs) await tab.until(() => window.room.status.links === 1);
    },

    async "a frozen tab leaves, and catches up when it resumes"(t) {
        const [frozen, other] = await t.linkedTabs(["chromium", "chromium"], (await t.hub()).link);
        await frozen.run(() => window.room.channel("doc").counter("count").add());
        await frozen.call("Page.setWebLifecycleState", { state: "frozen" });
        await other.untilEqual(() => window.room.peers, []);
        await other.run(() => window.room.channel("doc").counter("count").add());
        await frozen.call("Page.setWebLifecycleState", { state: "active" });
        for (const tab of [frozen, other])
            await tab.untilEqual(() => window.room.channel("doc").counter("count").value, 2);
    },
};
