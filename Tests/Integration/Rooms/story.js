// Generates what the users of a room do, and judges what they see.
//
// A platform has `link`, `open(profile)`, which returns a tab with `call(method, ...args)` and `close()`, and
// `cut(tab)`, which returns a function that ends the outage. It may have `setClock(tab, offset)`.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "../Tabs/support/random.js";
import { Ledger } from "./ledger.js";
import { YjsTwin } from "./yjs-twin.js";

const EDITS = {
    type: 10,
    select: 5,
    backspace: 3,
    compose: 2,
    undo: 3,
    redo: 1,
    paste: 3,
    burst: 1,
    object: 6,
    state: 1,
};
const FAULTS = { reload: 2, workOffline: 2, closeTab: 1, outage: 1, clock: 1, farewell: 1, secondTab: 1, retire: 3 };

export class Story {
    transcript = [];
    /** How often each action and each check has happened. */
    counts = {};
    #ledger = new Ledger();
    #users = [];
    /** The tab of a writer who is in the room, but opens no channel. */
    #visitor;
    #count = 0;

    constructor(seed, platform) {
        this.platform = platform;
        // Neighbouring seeds would begin alike.
        this.random = seededRandom(Math.imul(seed, 0x9e3779b1) ^ (seed << 13));
        this.link = platform.link.replace(/room=[^&]*/, `room=story${seed}`);
        this.twin = seed % 4 === 0 ? new YjsTwin() : undefined;
    }

    async run(stepCount = 40) {
        const hasReader = !this.twin && this.random(3) === 0;
        for (let number = 2 + (hasReader ? 0 : this.random(2)); number > 0; number--) await this.#addUser(this.link);
        if (hasReader) (await this.#addUser(await this.#users[0].tab.call("invite", "reader"))).isReader = true;
        if (!this.twin && !hasReader && this.#users.length === 2) {
            this.#visitor = await this.platform.open(this.#token());
            await this.#visitor.call("visit", this.link);
        }
        // Each story leaves some actions out, so that the others meet more often.
        const weights = Object.entries({ ...EDITS, ...(this.twin ? { reload: 1, position: 3 } : FAULTS) });
        const actions = weights.flatMap(([name, weight]) =>
            name === "type" || this.random(4) ? Array(weight).fill(name) : [],
        );
        await this.#settle();
        for (let step = 0; step < stepCount; step++) {
            const user = this.#pick(this.#users.filter(({ isReader }) => !isReader));
            await this.#act(this.#pick(actions), user);
            // A pause of 500 ms ends a step of the undo history.
            await sleep(this.twin ? 600 : this.#pick([0, 0, 0, 20, 200, 1000]));
            if (this.twin) await this.#compareWithTwin();
        }
        await this.#finish();
    }

    async close() {
        for (const user of this.#users) (await user.restore?.(), await user.tab.close(true));
        await this.#visitor?.close(true);
    }

    #pick(items) {
        return items[this.random(items.length)];
    }

    #token() {
        return `t${++this.#count}`;
    }

    /** Characters that no story has twice; some take two UTF-16 units. */
    #characters(length) {
        const next = () =>
            String.fromCodePoint((++this.#count < 20_000 && this.random(5) ? 0x4e00 : 0x20000) + this.#count);
        return Array.from({ length }, next).join("");
    }

    #note(name, count = 1) {
        this.counts[name] = (this.counts[name] ?? 0) + count;
    }

    async #act(name, user) {
        this.transcript.push(`${user.profile} ${name}`);
        this.#note(name);
        await this[name](user);
        await this.#collect(user.tab);
    }

    async #collect(tab) {
        const { faults, messages } = await tab.call("report");
        assert.ok(faults.length === 0, faults[0]);
        return messages;
    }

    async #addUser(link) {
        const user = { link, profile: this.#token(), unsaved: [] };
        user.tab = await this.platform.open(user.profile);
        this.#users.push(user);
        await this.#join(user);
        return user;
    }

    async #join(user, options = {}) {
        user.id = await user.tab.call("join", user.link, options);
        user.isOffline = options.signalling === "manual";
        await user.tab.call("noteRestored", this.#ledger.restored);
        this.#ledger.checkProfile(user.profile, await user.tab.call("view"));
        this.twin?.bind(user.profile);
    }

    async #leave(user, ...args) {
        const result = await user.tab.call("leave", ...args);
        this.#ledger.save(user.profile, user.unsaved);
        return result;
    }

    async #closeTab(user) {
        await this.#collect(user.tab);
        await user.restore?.();
        await user.tab.close();
        Object.assign(user, { unsaved: [], restore: undefined, hasWrongClock: false });
    }

    async #noteInput(user, change) {
        this.#ledger.noteChange(change, user.unsaved);
        this.twin?.apply(change, user.profile);
        if (this.random(2)) return;
        await user.tab.call("save");
        this.#ledger.save(user.profile, user.unsaved);
    }

    // MARK: Edits

    async type(user) {
        await this.#noteInput(user, await user.tab.call("input", this.#characters(1 + this.random(4))));
    }

    async backspace(user) {
        await this.#noteInput(user, await user.tab.call("input", "", "deleteContentBackward"));
    }

    async compose(user) {
        const composing = user.tab.call("compose", this.#characters(2), this.twin ? 0 : 400, this.random(3) === 0);
        const other = this.#pick(this.#users);
        if (!this.twin && other !== user && !other.isReader) await this.#act(this.#pick(["type", "backspace"]), other);
        await this.#noteInput(user, await composing);
    }

    async select(user) {
        await user.tab.call("select", this.random(100) / 100, this.#pick([0, 0, 1, 3, 20]));
    }

    async undo(user, isRedo = false) {
        const change = await user.tab.call("revert", isRedo);
        this.#ledger.noteChange(change, user.unsaved, true);
        this.twin?.revert(user.profile, isRedo);
        for (const { tab } of change.inserted ? this.#users : []) await tab.call("noteRestored", this.#ledger.restored);
    }

    redo(user) {
        return this.undo(user, true);
    }

    async paste(user) {
        const piece = () => [this.random(101) / 101, this.#characters(this.#pick([1, 30, 300]))];
        for (const change of await user.tab.call("paste", [piece(), piece()])) {
            this.#ledger.noteChange(change, user.unsaved);
            this.twin?.apply(change, user.profile, "script");
        }
        this.#ledger.save(user.profile, user.unsaved);
    }

    async burst(user) {
        const tokens = Array.from({ length: this.#pick([3, 30, 300]) }, () => this.#token());
        await user.tab.call("burst", tokens);
        for (const kind of ["log", "list"]) this.#ledger.noteSaved(user.profile, kind, tokens);
    }

    async object(user) {
        const [key, token, objects] = [`k${this.random(2)}`, this.#token(), this.twin?.objects ?? {}];
        const action = this.#pick(["assign", "assign", "update", "update", "remove"]);
        // The largest takes several messages.
        const result = await user.tab.call(action, key, token, this.random(12) ? 1 + this.random(3) : 400);
        if (action === "remove") delete objects[key];
        if (action === "assign") objects[key] = { token, update: undefined };
        if (action === "update" && objects[key]) objects[key].update = result;
        const other = this.#pick(this.#users);
        if (!this.twin && other !== user && !other.isReader && this.random(2)) await this.#act("object", other);
    }

    async state(user) {
        const key = this.#token();
        if (await user.tab.call("setState", key)) this.#ledger.noteSaved(user.profile, "state", [key]);
    }

    /** Has one user name a place, and another find it after some typing. */
    async position(user) {
        const [index, position] = await user.tab.call("position", this.random(100) / 100);
        // An earlier library has no positions.
        if (typeof position !== "string") return;
        const expected = this.twin.position(index);
        for (const action of ["select", "type", "backspace"]) {
            await this.#act(action, this.#pick(this.#users));
            await sleep(600);
            await this.#compareWithTwin();
        }
        assert.equal(
            await this.#pick(this.#users).tab.call("locate", position),
            expected(),
            "a position differs from Yjs's",
        );
    }

    // MARK: Faults

    async reload(user) {
        await this.#leave(user);
        await this.#join(user);
    }

    async workOffline(user) {
        await this.#leave(user);
        await this.#join(user, { signalling: "manual" });
    }

    async closeTab(user) {
        await this.#closeTab(user);
        user.tab = await this.platform.open(user.profile);
        await this.#join(user);
    }

    async outage(user) {
        user.restore = user.restore ? void (await user.restore()) : await this.platform.cut(user.tab);
    }

    async clock(user) {
        user.hasWrongClock = !user.hasWrongClock;
        await this.platform.setClock?.(user.tab, user.hasWrongClock ? this.#pick([-3600, -120, 120, 3600]) * 1000 : 0);
    }

    /** Broadcasts and leaves at once. */
    async farewell(user) {
        const ids = Array.from({ length: 1 + this.random(6) }, () => this.#token());
        const present = [];
        for (const other of this.#users) if ((await other.tab.call("peers")).includes(user.id)) present.push(other);
        const { sent, receivers } = await this.#leave(user, ids, this.#pick([10, 400_000]));
        await sleep(1000);
        for (const other of present.filter(({ id }) => receivers.includes(id))) {
            const messages = await this.#collect(other.tab);
            assert.ok(
                sent.every((id) => messages.includes(id)),
                "leave() has resolved, but a broadcast has not arrived",
            );
            this.#note("delivered messages", sent.length);
        }
        await this.#join(user);
    }

    /** Opens the profile twice, and closes the first tab first. */
    async secondTab(user) {
        const second = { ...user, unsaved: [], restore: undefined, tab: await this.platform.open(user.profile) };
        const isOpen = await this.#join(second, { signalling: "manual" }).then(
            () => true,
            (error) => (error.code === "store-in-use" ? false : Promise.reject(error)),
        );
        this.#note(isOpen ? "second tabs opened" : "second tabs refused");
        for (const writer of isOpen ? [user, second] : []) await this.paste(writer);
        await this.#closeTab(user);
        await this.#closeTab(second);
        user.tab = await this.platform.open(user.profile);
        await this.#join(user, { signalling: "manual" });
    }

    /** Writes, and gives the device up if sync() says that a peer has everything. */
    async retire(user) {
        await this.paste(user);
        if (!(await user.tab.call("sync", { peers: 1, timeout: 3000 }))) return;
        this.#note("devices given up");
        await this.#closeTab(user);
        this.#ledger.retire(user.profile);
        user.tab = await this.platform.open((user.profile = this.#token()));
        await this.#join(user);
    }

    // MARK: Checks

    /** Waits until each user has synced with all writers. */
    async #settle() {
        const writers = this.#users.filter(({ isReader }) => !isReader);
        for (const user of [...this.#users, ...writers.slice(0, -1)]) {
            const others = writers.filter((other) => other !== user).map(({ id }) => id);
            for (let attempt = 0; ; attempt++) {
                const ids = await user.tab.call("sync", { peers: others.length, timeout: 20_000 });
                if (others.every((id) => ids?.includes(id))) break;
                const states = attempt < 9 ? [] : await Promise.all(this.#users.map(({ tab }) => tab.call("describe")));
                assert.ok(attempt < 9, `the peers do not sync in three minutes: ${states}`);
                await sleep(1000);
            }
        }
    }

    async #compareWithTwin() {
        for (const user of this.#users) {
            const matches = async () => {
                const { text, objects } = await user.tab.call("view");
                const summaries = Object.entries(objects).map(([key, { token, update }]) => [key, { token, update }]);
                assert.equal(text, this.twin.value, "the text differs from Yjs's");
                assert.deepEqual(Object.fromEntries(summaries), this.twin.objects);
            };
            await matches().catch(() => this.#settle().then(matches));
        }
        this.#note("comparisons with Yjs");
    }

    async #finish() {
        for (const user of this.#users) {
            if (user.restore) await this.outage(user);
            if (user.hasWrongClock) await this.clock(user);
        }
        for (const user of this.#users) {
            if (user.isOffline) await this.reload(user);
            await user.tab.call("save");
            this.#ledger.save(user.profile, user.unsaved);
        }
        await this.#settle();
        const views = await Promise.all(this.#users.map(({ tab }) => tab.call("view")));
        for (const view of views) this.#note("items checked", this.#ledger.checkAll(view));
        for (const view of views) assert.deepEqual(view, views[0], "two tabs show different data");
        for (const user of this.#users) await this.#collect(user.tab);
    }
}
