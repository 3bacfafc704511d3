// Generated tabs of one profile save what belongs to their key, and come and go.
//
// MESH_KEY_SEEDS=1..50 sets the seeds.
import assert from "node:assert/strict";
import { Draw } from "../Rooms/draw.js";
import { eventually } from "./support/wait.js";

const [STEPS, MOST_TABS] = [12, 4];
const STORES = ["vault", "dht", "raft"];
const OFFLINE = { signalling: "manual" };

/** Runs in a page: saves a name under the tab's key in one of all ways, or returns whether that key has it. */
async function access(kind, name, isSaving, otherKey) {
    const { room } = window;
    const closed = () => room.closedChannel(name, isSaving ? room.key : (otherKey ?? room.key));
    const loaded = async (crdt) => (await crdt.ready, crdt.value);
    const [save, has] = {
        text: [() => closed().text("a").set(name), async () => (await loaded(closed().text("a"))) === name],
        map: [() => closed().map("a").set("b", name), async () => (await loaded(closed().map("a"))).b === name],
        member: [
            () => closed().add(otherKey, "reader"),
            async () => (await loaded(closed().members)).length === 2,
        ],
        vault: [
            async () => (await room.storage.create(), room.vault.put(name, name)),
            async () => (await room.vault.get(name)) === name,
        ],
        dht: [
            async () => (await room.storage.create(), room.dht.put(name, name)),
            async () => (await room.dht.get(name)) === name,
        ],
        raft: [
            async () => (await room.raft.create(), room.raft.set(name, name)),
            async () => (await room.raft.get(name)) === name,
        ],
    }[kind];
    return isSaving ? save() : has();
}

class Profile {
    transcript = [];
    checkCount = 0;
    /** The oracle. By key: the kind and the name of all that was saved under it. */
    #saved = new Map();
    #tabs = [];

    constructor(t, seed, observer) {
        Object.assign(this, { t, observer, draw: new Draw(seed) });
        this.link = `http://localhost/#room=keys${seed}&secret=${"0".repeat(64)}`;
        this.kinds = this.draw.some(["text", "map", "member", "vault", "dht", "raft"]);
    }

    async run() {
        for (let count = 1 + this.draw.below(MOST_TABS); count > 0; count--) await this.open();
        this.transcript.push(`${this.#tabs.length} tabs`);
        for (let step = 0; step < STEPS; step++) {
            const actions = [
                ...(this.#tabs.length < MOST_TABS ? ["open", "open"] : []),
                ...(this.#tabs.length > 0 ? ["save", "save", "save", "look", "reload", "rejoin", "switchKey"] : []),
                ...this.#tabs.map(() => "close"),
            ];
            const [action, tab] = [this.draw.pick(actions), this.draw.pick(this.#tabs)];
            this.transcript.push(action === "open" ? action : `${action} ${this.#tabs.indexOf(tab)}`);
            await this[action](tab);
        }
        this.transcript.push("the next visit");
        while (this.#tabs.length > 0) await this.close(this.#tabs[0]);
        const tab = await this.open();
        for (const key of await tab.run(() => window.room.otherKeys)) await this.switchKey(tab, key);
        await this.close(tab);
    }

    /** The keys that have data, and that no tab but this one has open. */
    #freeKeys(tab) {
        return [...this.#saved.keys()].filter((key) => !this.#tabs.some((other) => other !== tab && other.key === key));
    }

    async #join(tab, expectedKey, options = {}) {
        await tab.run((...args) => window.enter(...args), this.link, { ...OFFLINE, ...options });
        const [key, otherKeys] = await tab.run(() => [window.room.key, window.room.otherKeys]);
        const free = this.#freeKeys(tab);
        if (expectedKey) assert.equal(key, expectedKey, "the tab has another key");
        const replicas = free.filter((other) => this.#saved.get(other).some(([kind]) => STORES.includes(kind)));
        for (const keys of expectedKey ? [] : [free, replicas])
            assert.ok(keys.length === 0 || keys.includes(key), "a new tab has left saved data aside");
        assert.ok(!this.#tabs.some((other) => other !== tab && other.key === key), "two tabs have one key");
        assert.deepEqual(otherKeys.sort(), free.filter((other) => other !== key).sort(), "otherKeys is wrong");
        tab.key = key;
        for (const [saver, items] of this.#saved) {
            // These tabs have no links, so each that saves in a store has created a separate one.
            for (const [kind, name] of items.filter(([kind]) => saver === key || !STORES.includes(kind))) {
                assert.ok(await eventually(tab, access, kind, name, false, saver), `the ${kind} ${name} is lost`);
                this.checkCount += 1;
            }
        }
    }

    async open() {
        const tab = await this.t.page("chromium");
        // So that databases with and without such data come in any order.
        tab.onlyLooks = this.draw.below(3) === 0;
        await this.#join(tab);
        this.#tabs.push(tab);
        return tab;
    }

    async save(tab) {
        if (tab.onlyLooks) return this.look(tab);
        const item = [this.draw.pick(this.kinds), this.draw.key()];
        this.transcript.push(`as ${item[0]}`);
        await eventually(tab, access, ...item, true, this.observer.key);
        this.#saved.set(tab.key, [...(this.#saved.get(tab.key) ?? []), item]);
    }

    /** Neither of these gives the key any data. */
    async look(tab) {
        assert.equal(await tab.run(access, "text", this.draw.key(), false), false);
        await tab.run(() => window.room.channel("open").counter("visits").add());
    }

    async reload(tab) {
        await this.#join(await tab.load(), tab.key);
    }

    async rejoin(tab) {
        await tab.run(() => window.room.leave());
        await this.#join(tab, tab.key);
    }

    async switchKey(tab, key = this.draw.pick(this.#freeKeys(tab))) {
        if (!key) return;
        await tab.run(() => window.room.leave());
        await this.#join(tab, key, { key });
    }

    async close(tab) {
        if (this.draw.below(2)) await tab.run(() => window.room.leave());
        assert.deepEqual(await tab.run(() => window.uncaught), []);
        this.#tabs.splice(this.#tabs.indexOf(tab), 1);
        await this.t.closeTab(tab);
        // The browser frees the database of a closed tab a little later.
        await this.observer.untilEqual(async () => (await navigator.locks.query()).held.length, this.#tabs.length);
    }
}

/** Tabs write their own objects and one that a tab of another profile owns, which is also the room's replica. */
async function visitVault(t, seed, link, keeper) {
    const draw = new Draw(seed);
    const objects = [[`a${seed}`, {}], [`b${seed}`, {}], [`shared${seed}`, { owner: keeper.key }]];
    const [latest, tabs, writers] = [new Map([[objects[2], "the keeper's"]]), [], []];
    const call = (tab, method, ...args) => eventually(tab, (m, args) => window.room.vault[m](...args), method, args);
    await call(keeper, "put", `shared${seed}`, "the keeper's");
    async function check(tab) {
        for (const object of objects) {
            const value = await call(tab, "get", ...object).catch(({ code }) => code);
            const expected = latest.get(object) === "the keeper's" ? "forbidden" : latest.get(object);
            assert.ok(value === expected, `seed ${seed}: ${object[0]} is ${String(value).slice(0, 30)}`);
        }
    }
    for (let step = 0; step < STEPS / 2; step++) {
        if (tabs.length === MOST_TABS || draw.below(3) === 0)
            for (const tab of tabs.splice(draw.below(tabs.length + 1) - 1)) await t.closeTab(tab);
        const tab = await t.tab("chromium", link);
        tabs.push(tab);
        const skew = draw.pick([0, 0, -3_600_000, 3_600_000]);
        await tab.run((skew) => ((now) => (Date.now = () => now() + skew, true))(Date.now), skew);
        await check(tab);
        for (const object of draw.some(objects)) {
            const [name, options] = object;
            if (options.owner) {
                writers.push(await tab.run(() => window.room.key));
                await call(keeper, "grant", name, writers.at(-1), "writer");
            }
            if (!options.owner && draw.below(3) === 0) {
                const code = await call(tab, "delete", name).then(() => void latest.delete(object), ({ code }) => code);
                if (code) assert.equal(code, latest.has(object) ? "other-keys" : "not-found");
            } else {
                latest.set(object, draw.string(draw.pick([10, 200_000])));
                await call(tab, "put", name, latest.get(object), options);
            }
        }
        await check(tab);
    }
    // A revocation also ends what the profile's other tabs read with that key.
    const reader = await t.tab("chromium", link);
    for (const key of writers) await call(keeper, "revoke", `shared${seed}`, key);
    await assert.rejects(call(reader, "get", ...objects[2]), { code: "forbidden" });
    for (const tab of [...tabs, reader]) await t.closeTab(tab);
}

const seeds = (usual) => (process.env.MESH_KEY_SEEDS ?? usual).split("..").map(Number);

export const tests = {
    async "all that generated tabs have saved last in the vault is what the next tab reads"(t) {
        const [first, last] = seeds("1..2");
        const { link } = await t.hub();
        const keeper = await t.tab("chromium", link, { host: "127.0.0.1" });
        [keeper.key] = await eventually(keeper, () => window.room.storage.create());
        for (let seed = first; seed <= last; seed++) await visitVault(t, seed, link, keeper);
    },

    async "all that generated tabs have saved in closed channels is in the next tab, which continues a replica"(t) {
        const [first, last] = seeds("1..4");
        const observer = await t.tab("chromium", `http://localhost/#room=other&secret=${"0".repeat(64)}`, OFFLINE);
        observer.key = await observer.run(async () => (await window.room.leave(), window.room.key));
        let checkCount = 0;
        for (let seed = first; seed <= last; seed++) {
            const profile = new Profile(t, seed, observer);
            await profile.run().catch((error) => {
                throw new Error(`seed ${seed}, after ${profile.transcript.join(", ")}`, { cause: error });
            });
            checkCount += profile.checkCount;
        }
        assert.ok(checkCount > 0);
    },
};
