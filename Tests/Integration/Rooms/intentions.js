// What the users of one feature have seen and done, and what they may therefore expect in the end: whatever a page has
// entered is visible, was removed by a page that had seen it, or is a listed conflict.
//
// Each name, note and tick is written once, and a note begins with the name of its item.
import assert from "node:assert/strict";
import { SAMPLE } from "./features.js";

export const wordsOf = (items) =>
    items.flatMap(({ name, note, done }) => [name, ...(note?.split(" ") ?? []), ...(done ? [`${done}`] : [])]);
const areConcurrent = (one, other) => one !== other && !one.past.has(other) && !other.past.has(one);

export class Intentions {
    /** The items of each time that a user has looked. */
    screens = [];
    /** The name of the item on which each tick was made. */
    tickOwners = new Map();
    #acts = [];

    constructor(feature) {
        this.feature = feature;
    }

    /** `act` has a `verb`, the `name` of its item, and the words that it has `written` and has `removed`. */
    note(device, act) {
        const past = new Set(this.#acts.filter((earlier) => device.known.has(earlier)));
        this.#acts.push({ written: [], removed: [], ...act, past });
        device.known.add(this.#acts.at(-1));
    }

    /** Whether another act may win against this one. Opening a page never may, nor an edit of another item. */
    #hasRival(act) {
        const edits = this.#acts.filter(({ verb }) => verb !== "open");
        // An edit that builds on a losing one loses with it.
        const own = [act, ...edits.filter((one) => act.past.has(one) || one.past.has(act))];
        const isItem = (name) => this.#firstName(name) === this.#firstName(act.name);
        const concerns = (one) => isItem(one.name) || one.verb === "replace" || one.removed.some(isItem);
        return edits.some((other) => {
            if (this.feature.isOneValue) return own.some((one) => areConcurrent(one, other));
            return (
                other.verb !== "move" &&
                concerns(other) &&
                own.some((one) => concerns(one) && areConcurrent(one, other))
            );
        });
    }

    #firstName(name) {
        const renaming = this.#acts.find(({ renamed }) => renamed === name);
        return name && renaming ? this.#firstName(renaming.name) : name;
    }

    #checkScreen(items) {
        const shown = wordsOf(items);
        for (const item of items) {
            assert.ok(item.name && item.note, `fragment: nobody wrote ${JSON.stringify(item)}`);
            assert.ok(shown.indexOf(item.name) === shown.lastIndexOf(item.name), `doubled: ${item.name}`);
            // Concurrent assignments to one key make one object.
            if (this.feature.kind === "booking") continue;
            const isItem = (name) => this.#firstName(name) === this.#firstName(item.name);
            const isOwn = (word) => word === SAMPLE.note || isItem(word.replace(/\d+$/, ""));
            assert.ok(item.note.split(" ").every(isOwn), `identity: ${item.name} has the note ${item.note}`);
            const owner = item.done ? this.tickOwners.get(item.done) : item.name;
            assert.ok(isItem(owner), `identity: ${item.name} has the tick of ${owner}`);
        }
    }

    /** `conflicts` has the values that a device lists as lost. */
    check(items, conflicts, note) {
        for (const screen of [...this.screens, items]) this.#checkScreen(screen);
        const [shown, listed] = [wordsOf(items), JSON.stringify(conflicts).split(/\W+/)];
        const removed = new Set(this.#acts.flatMap((act) => act.removed));
        for (const act of this.#acts) {
            for (const word of act.written.filter((written) => !removed.has(written))) {
                note("items checked");
                if (shown.includes(word)) continue;
                assert.ok(listed.includes(word), `lost: ${word} is neither shown nor a conflict`);
                assert.ok(this.#hasRival(act), `not merged: ${word}, with which no edit competes`);
                note("losing values");
            }
            // A removal may lose against an edit of what it removes.
            if (this.#hasRival(act) && conflicts.length > 0) continue;
            for (const word of act.removed) assert.ok(!shown.includes(word), `returned: ${word} was removed`);
        }
        const edits = this.#acts.filter(({ verb }) => verb !== "open");
        const mayConflict = edits.some((one) => edits.some((other) => areConcurrent(one, other)));
        assert.ok(
            mayConflict || conflicts.length === 0,
            `false alarm: ${JSON.stringify(conflicts)} without concurrent edits`,
        );
    }
}
