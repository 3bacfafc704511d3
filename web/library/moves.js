// An item that a page removes and adds again has moved.
//
// Within its array it keeps its key, and with that all concurrent edits: a removal first only hides it, until the page
// returns or awaits. Any other move makes a copy, and names that in one note for the item. Only the copy that the note
// names shows, so concurrent moves make no two of it.
import { nameFor } from "./layout.js";
import { Recent } from "./recent.js";
import { field, textOf } from "./values.js";
import { origins } from "./version.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./version.js").Version} Version */

/** @param {Value} item */
const identityOf = (item) => `=${textOf(field(item, "id") ?? item)}`;

export class Moves {
    /**
     * By key: the items that are hidden, and not yet deleted.
     * @type {Map<string, Version>}
     */
    hidden = new Map();
    /**
     * By the key of each item that this page has removed: the name of its note.
     * @type {Map<string, string>}
     */
    #removed = new Map();
    /**
     * By identity: the key of a removed item.
     * @type {Recent<string, string>}
     */
    #removals = new Recent();
    /**
     * By the key or the identity of an item: the key of its copy, which a page may add before it removes the original.
     * @type {Recent<string, string>}
     */
    #copies = new Recent();

    /**
     * Returns the hidden item that a new value of an array is.
     * @type {(prefix: string, value: Value) => Version | undefined}
     */
    findHidden(prefix, value) {
        const key = this.hidden.size > 0 && (origins.get(value) || this.#removals.get(identityOf(value)));
        const isHere = key && key.startsWith(prefix) && !key.includes("/", prefix.length);
        return isHere && this.#removed.has(key) ? this.hidden.get(key) : undefined;
    }

    /** @param {import("./change.js").Change} change */
    addNotes(change) {
        /** @type {(origin: string | undefined, copy: string | undefined) => boolean} */
        const link = (origin = "", copy = undefined) => {
            const name = this.#removed.get(origin);
            if (!name || !copy || copy === origin) return false;
            change.note(name, "moved", copy);
            change.note(copy, "from", name);
            return this.#removed.delete(origin);
        };
        for (const key of change.returned) this.#removed.delete(key);
        for (const { key, content } of change.removals) {
            const identity = identityOf(content);
            this.#removed.set(key, change.noteAt(key, "from") || nameFor(key));
            const known = [key, identity].find((name) => link(key, this.#copies.get(name)));
            if (known) this.#copies.delete(known);
            else this.#removals.note(identity, key);
        }
        for (const [key, item] of change.additions) {
            const name = origins.get(item) || identityOf(item);
            if (!link(this.#removals.get(name) ?? name, key)) this.#copies.note(name, key);
        }
    }
}
