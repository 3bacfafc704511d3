import { movedIndex } from "./operations.js";

/**
 * A change of a sequence, and the one after it. The sequence holds only the last, so a cursor needs no release.
 * @typedef {{ index?: number, removed?: number, added?: number, next?: ChangeLink }} ChangeLink
 */

/** A place in a text or list. It stays after the same item, or where that was. */
export class Cursor {
    #index;
    #lastChange;

    /**
     * @param {number} index
     * @param {ChangeLink} lastChange
     */
    constructor(index, lastChange) {
        this.#index = index;
        this.#lastChange = lastChange;
    }

    /** The index in the current `value`. */
    get index() {
        while (this.#lastChange.next) {
            const { index = 0, removed = 0, added = 0 } = (this.#lastChange = this.#lastChange.next);
            this.#index = movedIndex(this.#index, index, removed, added);
        }
        return this.#index;
    }
}
