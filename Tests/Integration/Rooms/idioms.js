// Several devices run one generated page. Each visits it for the first time while alone or online, uses it, reloads it
// and meets others. In the end, all must show what their users may expect.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { Counts } from "./counts.js";
import { Draw } from "./draw.js";
import { drawFeature } from "./features.js";
import { Intentions, wordsOf } from "./intentions.js";
import { dropLinks } from "./stand-ins.js";

const [FEATURES, DEVICES, ROUNDS] = [6, 3, 5];
const VERBS = ["add", "add", "add", "edit", "edit", "hold", "hold", "replace", "remove", "move", "move", "clear"];
/** A tick changes a number of an item and none of its texts, and a renaming all of them. */
const OTHER_VERBS = ["tick", "tick", "rename", "count", "shift"];

/** Loads a library with its hooks. A `component` is rendered at each use, and keeps its refs. */
async function load(file) {
    const url = pathToFileURL(file);
    const react = `let refs, next;
        const useCallback = (callback) => callback, useSyncExternalStore = (_, read) => read(),
            useRef = (current) => (refs[next++] ??= { current }), useMemo = (make) => (refs[next++] ??= make());
        export const component = (render, own = []) => () => (([refs, next] = [own, 0]), render());`;
    const source = readFileSync(new URL("react.js", url), "utf8");
    const hooks = source.replace(/import .* from "react";/, react).replace('from "./index.js"', `from "${url}"`);
    return { ...(await import(url)), ...(await import(`data:text/javascript,${encodeURIComponent(hooks)}`)) };
}

const library = await load(process.env.MESH_LIBRARY);

class Visits {
    devices = [];
    log = [];
    count = 0;

    constructor(seed, platform) {
        this.platform = platform;
        this.draw = new Draw(seed);
        this.features = Array.from({ length: FEATURES }, (_, at) => drawFeature(this.draw, `f${at}`));
        this.intentions = this.features.map(
            (feature) => new (["tally", "columns"].includes(feature.kind) ? Counts : Intentions)(feature),
        );
    }

    async join(device) {
        const room = (device.room = await this.platform.join(device.name, library));
        room.on("signal", ({ text, to }) =>
            this.devices.find((peer) => peer.room.key === to)?.room.receiveSignal(text),
        );
        room.on("conflict", () => {});
        room.channel("doc");
    }

    async open(device, isFirstEver = false) {
        device.dialogs = [];
        device.views = await Promise.all(this.features.map((feature) => feature.open(device, isFirstEver)));
        for (const intentions of this.intentions) {
            intentions.note(device, { verb: "open", written: isFirstEver ? wordsOf(intentions.feature.samples) : [] });
        }
    }

    async visit() {
        const [number, host] = [this.devices.length, this.draw.pick(this.devices)];
        const device = { name: `d${number}`, library, known: new Set() };
        this.log.push({ text: `${device.name} visits` });
        this.platform.note("first visits");
        await this.join(device);
        this.devices.push(device);
        if (host && this.draw.below(3) === 0) await this.meet(device, host, () => this.open(device));
        else await this.open(device, !host);
        return device;
    }

    async reload(device) {
        await device.room.leave();
        const next = { ...device };
        this.devices[this.devices.indexOf(device)] = next;
        this.log.push({ text: `${device.name} reloads` });
        await this.join(next);
        await this.open(next);
    }

    async meet(one, other, meanwhile) {
        this.log.push({ text: `${one.name} meets ${other.name}` });
        for (const device of [one, other]) await this.render(device);
        await one.room.connect(other.room.key);
        await meanwhile?.();
        for (const { room } of [one, other]) await room.sync({ peers: 1 });
        dropLinks();
        one.known = new Set([...one.known, ...other.known]);
        other.known = new Set(one.known);
    }

    async render({ views = [] }) {
        const shown = JSON.parse(JSON.stringify(await Promise.all(views.map((view) => view.read()))));
        shown.forEach((items, number) => this.intentions[number].screens.push(items));
        return shown;
    }

    async use(device) {
        for (let count = 1 + this.draw.below(2); count > 0; count--) {
            const shown = await this.render(device);
            // The user looks before acting.
            await sleep(10);
            await Promise.all(shown.map((items, number) => this.draw.below(4) && this.act(device, number, items)));
        }
    }

    async act(device, number, items) {
        const [{ draw }, view, intentions] = [this, device.views[number], this.intentions[number]];
        assert.ok(!view.isMissing?.(), `missing: ${intentions.feature.title}`);
        const isPossible = (verb) => view[verb] && (items.length > 0 || ["add", "replace"].includes(verb));
        const verbs = [...VERBS, ...OTHER_VERBS].filter(isPossible);
        if (verbs.length === 0) return;
        // Users prefer the first item, so their edits often meet.
        const [verb, index] = [draw.pick(verbs), draw.below(2) * draw.below(items.length)];
        // A dialog stays open while the item changes.
        if (view.hold && items[index]?.name)
            device.dialogs[number] ??= { name: items[index].name, write: view.hold(items[index]) };
        const dialog = verb === "hold" ? device.dialogs[number] : undefined;
        const isNew = verb === "add" || verb === "replace";
        const name = isNew ? `i${++this.count}x` : (dialog ?? items[index]).name;
        // The final check names such an item.
        if (!name) return;
        const [note, item] = [`${name}${++this.count}`, { ...items[index], index }];
        const former = intentions.feature.kind === "cards" ? [] : items.filter((other) => other.name === name);
        const edit = { written: [note], removed: former.map((other) => other.note) };
        const record = (act) => {
            this.log.push({ number, text: `${device.name} ${verb} ${act.written?.at(-1) ?? name}` });
            this.platform.note(verb);
            intentions.note(device, { verb, name, ...act });
        };
        // A page closes the dialog of an item that it removes or replaces itself.
        if (verb === "replace" || (verb === "remove" && device.dialogs[number]?.name === name))
            device.dialogs[number] = undefined;
        if (isNew) {
            record({ written: [name, note], removed: verb === "add" ? [] : wordsOf(items) });
            await view[verb]({ name, note });
        } else if (verb === "rename") {
            const next = { name: `i${this.count}x`, note: `i${this.count}x0` };
            record({ verb: "edit", removed: wordsOf([item]), written: wordsOf([next]), renamed: next.name });
            await view.rename(item, next);
        } else if (verb === "tick") {
            const done = this.count;
            intentions.tickOwners.set(done, name);
            record({ verb: "edit", written: [`${done}`], removed: item.done ? [`${item.done}`] : [] });
            await view.tick(item, done);
        } else if (verb === "hold") {
            try {
                await dialog.write(note);
                // An object that a peer has assigned anew is still the one that the dialog holds.
                const [edited] = (await view.read()).filter((other) => other.note === note);
                if (edited)
                    record({
                        ...edit,
                        removed: items.filter((other) => other.name === edited.name).map((other) => other.note),
                    });
                else if (items.some((other) => other.name === name)) record(edit);
            } catch (error) {
                if (error.code !== "bad-argument" || items.some((other) => other.name === name)) throw error;
                device.dialogs[number] = undefined;
            }
        } else {
            const acts = { edit, remove: { removed: wordsOf([item]) }, clear: { removed: wordsOf(items) } };
            record(acts[verb] ?? {});
            await view[verb](item, verb === "move" ? draw.below(items.length) : note);
        }
    }

    /** A user hands over what it has, and never returns. */
    async depart() {
        const device = this.draw.pick(this.devices);
        await this.meet(device, this.draw.pick(this.devices.filter((other) => other !== device)));
        this.devices.splice(this.devices.indexOf(device), 1);
        this.log.push({ text: `${device.name} departs` });
        await device.room.leave();
    }

    async run() {
        const { draw, devices } = this;
        await this.use(await this.visit());
        for (let round = 0; round < ROUNDS; round++) {
            const isVisit = devices.length < 2 || (devices.length < DEVICES && draw.below(2));
            const device = isVisit ? await this.visit() : draw.pick(devices);
            if (draw.below(4)) await this.use(device);
            if (draw.below(6) === 0) await this.reload(device);
            else if (draw.below(2)) {
                const peer = draw.pick(devices.filter((other) => other !== device));
                await this.meet(device, peer);
                for (const user of [device, peer]) if (draw.below(4)) await this.use(user);
            }
        }
        if (devices.length === DEVICES && draw.below(3) === 0) await this.depart();
        const [first, ...others] = devices;
        // What a device learns in the second round can make it remove the rest of a deleted card.
        for (const other of [...others, ...others]) await this.meet(first, other);
        const screens = await Promise.all(devices.map((device) => this.render(device)));
        // One device lists the conflicts after a reload, without opening any value.
        await first.room.leave();
        await this.join(first);
        const lists = await Promise.all(devices.map(({ room }) => room.conflicts.list()));
        this.check(screens, lists);
        await Promise.all(lists[0].map((conflict) => conflict.dismiss()));
        await first.room.connect(others[0].room.key);
        for (const { room } of [first, others[0]]) await room.sync();
        assert.deepEqual(others[0].room.conflicts.value, [], "dismissed conflicts remain");
        assert.deepEqual(await this.render(others[0]), screens[0], "dismissing has changed a value");
    }

    check(screens, lists) {
        const [expected] = screens;
        const faults = this.intentions.flatMap((intentions, number) => {
            try {
                for (const conflicts of lists) {
                    const own = conflicts.filter(({ path }) => path.join().includes(`f${number}`));
                    intentions.check(
                        expected[number],
                        own.map(({ path, lost }) => [path, lost]),
                        this.platform.note,
                    );
                }
                for (const [index, { name }] of this.devices.entries()) {
                    const isSame = isDeepStrictEqual(screens[index][number], expected[number]);
                    assert.ok(isSame, `diverged: ${name}`);
                }
                return [];
            } catch (error) {
                const steps = this.log.filter((step) => (step.number ?? number) === number).map(({ text }) => text);
                if (this.platform.steps.length === 0) this.platform.steps.push(...steps);
                return `${error.message}; in ${intentions.feature.title}, which shows ${wordsOf(expected[number])}`;
            }
        });
        assert.ok(faults.length === 0, faults.join("\n  "));
    }
}

export function run(seed, platform) {
    return new Visits(seed, platform).run();
}
