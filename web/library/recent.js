/**
 * What a program has just read, which tells what its next write means.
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

/** Stands for the call of a watcher that is running, or for the rest of the program. */
let reader = {};

/**
 * Runs a watcher, whose reads say nothing about the next write of the code that it interrupts.
 * @param {() => void} watcher
 */
export function readApart(watcher) {
    const outer = reader;
    reader = {};
    try {
        watcher();
    } finally {
        reader = outer;
    }
}

/** @template Key, Item */
export class Reads {
    /** @type {WeakMap<object, Recent<Key, Item>>} */
    #byReader = new WeakMap();

    /** @returns {Recent<Key, Item>} Those of the code that is running. */
    get current() {
        const reads = this.#byReader.get(reader) ?? new Recent();
        this.#byReader.set(reader, reads);
        return reads;
    }
}
