/**
 * A map that forgets.
 * @template Key, Item
 * @extends {Map<Key, Item>}
 */
export class Recent extends Map {
    #later;

    /** @param {(forget: () => void) => unknown} later By default, it forgets when the program returns or awaits. */
    constructor(later = (forget) => queueMicrotask(forget)) {
        super();
        this.#later = later;
    }

    /**
     * @param {Key} key
     * @param {Item} item
     */
    note(key, item) {
        if (this.size === 0) this.#later(() => this.clear());
        this.set(key, item);
        return item;
    }
}
