// The oracle of a story: what users have written, and what the library has promised to keep.
import assert from "node:assert/strict";

const KINDS = ["text", "log", "list", "state"];

export class Ledger {
    /** By profile: the items that it has saved, by kind. Each character and each token is written only once. */
    #saved = new Map();
    /** The items that peers have confirmed for a profile that is gone. */
    #inherited = Object.fromEntries(KINDS.map((kind) => [kind, []]));
    #written = new Set();
    #deleted = new Set();
    #deletedDurably = new Set();
    /** The characters that an undo has brought back, which may therefore be there twice. */
    restored = "";

    /** Records a change of the text, which is durable once `save` is called with the same array. */
    noteChange({ deleted, inserted }, unsaved, isUndo = false) {
        for (const character of deleted) this.#deleted.add(character);
        for (const character of inserted) this.#written.add(character);
        if (isUndo) this.restored += inserted;
        unsaved.push({ deleted, inserted });
    }

    save(profile, unsaved) {
        for (const { deleted, inserted } of unsaved.splice(0)) {
            this.noteSaved(profile, "text", [...inserted]);
            for (const character of deleted) this.#deletedDurably.add(character);
        }
    }

    noteSaved(profile, kind, items) {
        if (!this.#saved.has(profile)) this.#saved.set(profile, Object.fromEntries(KINDS.map((name) => [name, []])));
        this.#saved.get(profile)[kind].push(...items);
    }

    /** From now on, only peers have what the profile had saved. */
    retire(profile) {
        for (const kind of KINDS) this.#inherited[kind].push(...(this.#saved.get(profile)?.[kind] ?? []));
        this.#saved.delete(profile);
    }

    /** Checks what a tab shows as soon as it has opened. */
    checkProfile(profile, view) {
        if (this.#saved.has(profile)) this.#checkPresent(this.#saved.get(profile), view, "its own profile has saved");
    }

    /** Checks what a tab shows once all have synced, and returns the number of items that it had to show. */
    checkAll(view) {
        const all = [this.#inherited, ...this.#saved.values()];
        for (const items of all) this.#checkPresent(items, view, "was saved");
        for (const kind of KINDS) {
            const items = [...view[kind]].filter((item) => !this.restored.includes(item));
            assert.equal(new Set(items).size, items.length, `an item of the ${kind} is there twice`);
        }
        for (const character of view.text) {
            assert.ok(this.#written.has(character), `nobody typed ${character}`);
            const mayBeBack = this.restored.includes(character);
            assert.ok(mayBeBack || !this.#deletedDurably.has(character), `${character} was deleted, and is back`);
        }
        return all.flatMap((items) => Object.values(items).flat()).length;
    }

    #checkPresent(items, view, reason) {
        for (const kind of KINDS) {
            const present = new Set(view[kind]);
            const missing = items[kind].filter((item) => !present.has(item) && !this.#deleted.has(item));
            assert.ok(missing.length === 0, `the ${kind} lacks what ${reason}: ${missing.slice(0, 9)}`);
        }
    }
}
