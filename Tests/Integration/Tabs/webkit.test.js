// WebKit is the engine of Safari and of browsers on iPhones.
import assert from "node:assert/strict";
import { serve } from "./support/site.js";
import { eventually } from "./support/wait.js";

/** Returns the tests of other files whose titles begin with these words, with WebKit in place of Chromium. */
async function inWebKit(choices) {
    const chosen = {};
    for (const [subject, words] of choices) {
        const { tests } = await import(`./${subject}.test.js`);
        const title = Object.keys(tests).find((title) => title.startsWith(words));
        chosen[title ?? words] = (t) => {
            assert.ok(title, `${subject}.test.js has no such test`);
            t.prefersWebKit = true;
            return tests[title](t);
        };
    }
    return chosen;
}

/** Gives each database the entry `own` with an X25519 `CryptoKey`, as cc8c436f stores it, and reads that back. */
async function storePlainKeys() {
    const resultOf = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const { privateKey } = await crypto.subtle.generateKey("X25519", false, ["deriveBits"]);
    const results = [];
    for (const { name } of await indexedDB.databases()) {
        const database = await resultOf(indexedDB.open(name));
        const store = database.transaction("identity", "readwrite").objectStore("identity");
        const { signing } = await resultOf(store.get("own"));
        store.put({ signing, agreement: { privateKey } }, "own");
        // A WebKit that has been repaired gets what the others read.
        if (await resultOf(store.get("own"))) store.put(null, "own");
        results.push(await resultOf(store.get("own")));
        database.close();
    }
    return results;
}

const append = (word) => window.room.channel("doc").log("log").append(word);

async function read() {
    const log = window.room.channel("doc").log("log");
    await log.ready;
    return log.value.map(({ value }) => value);
}

export const tests = {
    async "a reloaded tab has its id, its data and the key to its vault"(t) {
        const tab = await t.tab("webkit", (await t.hub()).link, { signalling: "manual" });
        const { id } = tab;
        await tab.run(append, "saved");
        await tab.run(() => window.room.storage.create());
        await eventually(tab, () => window.room.vault.put("diary", "secret"));
        await tab.load();
        assert.deepEqual([await tab.enter(), await tab.run(read)], [id, ["saved"]]);
        assert.equal(await eventually(tab, () => window.room.vault.get("diary")), "secret");
    },

    async "a room whose keys are unreadable opens with a new key and all its data, which reaches a peer"(t) {
        const [{ link }, offline] = [await t.hub(), { signalling: "manual" }];
        const [tab, other] = [await t.tab("webkit", link, offline), await t.tab("webkit", link, offline)];
        const key = await tab.run(() => window.room.key);
        await tab.run(append, "first");
        await tab.run((key) => window.room.closedChannel("plans", key).text("text").set("closed"), key);
        await other.run(append, "second");
        await other.run(() => window.room.leave());
        await tab.load();
        assert.deepEqual(await tab.run(storePlainKeys), [null, null]);

        const enter = (options) => tab.run((...args) => window.enter(...args), link, options);
        await assert.rejects(enter({ key }), { code: "store-damaged" });
        const id = await enter({});
        assert.ok(id !== tab.id && id !== other.id);
        await tab.run(append, "third");
        await tab.load();
        assert.equal(await enter({}), id);
        await tab.untilEqual((key) => window.room.closedChannel("plans", key).text("text").value, "closed", key);
        await tab.untilEqual(() => window.events.error.map(({ code }) => code), ["other-keys"]);
        await (await t.tab("chromium", link)).untilEqual(read, ["first", "second", "third"]);
    },

    async "keys that begin with a zero byte sign and agree as in Chromium"(t) {
        const useKeys = async () => {
            const { importKeyPair } = await import("/library/keys.js");
            const { Cryptography } = await import("/library/cryptography.js");
            const results = [];
            for (const zeros of [1, 2, 3, 32]) {
                const seed = new Uint8Array(32).fill(251).fill(0, 0, zeros);
                const [signing, agreement] = [await importKeyPair("Ed25519", seed), await importKeyPair("X25519", seed)];
                const own = new Cryptography({ signing, agreement });
                const isValid = await own.verify(signing.publicKey, await own.sign(seed), seed);
                results.push([Boolean(isValid), ...signing.publicKey, ...(await own.agree(agreement.publicKey))]);
            }
            return results;
        };
        const site = await serve("", (path) => `web${path}`);
        t.defer(site.close);
        const [tab, reference] = [await t.page("webkit", site.url), await t.page("chromium", site.url)];
        assert.deepEqual(await tab.run(useKeys), await reference.run(useKeys));
    },

    ...(await inWebKit([
        ["channels", "two people type"],
        ["offline", "a page starts"],
        ["offline", "a local file"],
        ["services", "three tabs share"],
        ["storage", "what belongs to a tab's key"],
        ["storage", "data is erased"],
    ])),
};

export const longTests = await inWebKit([
    ["channels", "removals, long values"],
    ["failures", "a reader's edits"],
    ["signalling", "tabs of one origin"],
    ["storage", "a new tab has"],
]);
