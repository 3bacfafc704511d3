// An item that a page removes and adds elsewhere has moved. Each move names the new place in one note for that item,
// and only the copy that it names shows, so concurrent moves make no two of it.
import { nameFor } from "./layout.js";
import { Recent } from "./recent.js";
import { field, textOf } from "./values.js";
import { origins } from "./version.js";

export class Moves {
    /**
     * By the key of each item that this page has removed: the name of its note.
     * @type {Map<string, string>}
     */
    #removed = new Map();
    /**
     * By the key of an item: that of its copy, because a page may add that before it removes the original.
     * @type {Recent<string, string>}
     */
    #copies = new Recent();

    /** @param {import("./change.js").Change} change */
    addNotes(change) {
        /** @param {import("./values.js").Value} item */
        const identityOf = (item) => textOf(field(item, "id") ?? item);
        const removals = new Map(
            change.additions.size > 0 ? change.removals.map(({ content, key }) => [identityOf(content), key]) : [],
        );
        const concerned = change.removals.map(({ key }) => key);
        for (const key of concerned) {
            this.#removed.set(key, change.noteAt(key, "from") || nameFor(key));
            change.note(key, "from", undefined);
        }
        for (const [key, item] of change.additions) {
            const origin = origins.get(item) || (removals.size > 0 && removals.get(identityOf(item)));
            if (origin) concerned.push((this.#copies.note(origin, key), origin));
        }
        for (const origin of concerned) {
            const [name, key] = [this.#removed.get(origin), this.#copies.get(origin)];
            if (!name || !key) continue;
            change.note(name, "moved", key);
            change.note(key, "from", name);
            this.#removed.delete(origin);
        }
    }
}
