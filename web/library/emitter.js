import { callOut, checkArgument } from "./errors.js";

/**
 * An event emitter with the methods of Node.js, and the names of the DOM as aliases. All but the queries chain.
 * @template {Record<string, unknown[]>} Events The arguments of each event.
 */
export class Emitter {
    /** @type {Map<keyof Events, { listener: (...args: any) => void, isOnce: boolean }[]>} */
    #listeners = new Map();
    #types;

    /** @param {(keyof Events)[]} types The events that exist, so that a misspelt one is an error. */
    constructor(types) {
        this.#types = types;
    }

    /**
     * @template {keyof Events} Type
     * @param {Type} type
     * @param {(...args: Events[Type]) => void} listener
     * @returns {this}
     */
    on(type, listener) {
        return this.#add(type, listener, false);
    }

    /**
     * @template {keyof Events} Type
     * @param {Type} type
     * @param {(...args: Events[Type]) => void} listener
     * @returns {this}
     */
    once(type, listener) {
        return this.#add(type, listener, true);
    }

    /**
     * @template {keyof Events} Type
     * @param {Type} type
     * @param {(...args: Events[Type]) => void} listener
     * @returns {this}
     */
    off(type, listener) {
        return this.#keep(type, (entry) => entry.listener !== listener);
    }

    /**
     * @template {keyof Events} Type
     * @param {Type} type
     * @param {(...args: Events[Type]) => void} listener
     * @returns {this}
     */
    addEventListener(type, listener) {
        return this.on(type, listener);
    }

    /**
     * @template {keyof Events} Type
     * @param {Type} type
     * @param {(...args: Events[Type]) => void} listener
     * @returns {this}
     */
    removeEventListener(type, listener) {
        return this.off(type, listener);
    }

    /**
     * @param {keyof Events} [type] Default: every type.
     * @returns {this}
     */
    removeAllListeners(type) {
        if (type === undefined) this.#listeners.clear();
        else this.#listeners.delete(type);
        return this;
    }

    /** The types that have listeners. */
    eventNames() {
        return [...this.#listeners.keys()];
    }

    /** @param {keyof Events} type */
    listenerCount(type) {
        return this.#listeners.get(type)?.length ?? 0;
    }

    /**
     * Calls the listeners on this page, and returns whether there were any.
     * @template {keyof Events} Type
     * @param {Type} type
     * @param {Events[Type]} args
     */
    emit(type, ...args) {
        const entries = this.#listeners.get(type) ?? [];
        for (const entry of entries) this.#call(type, entry, args);
        return entries.length > 0;
    }

    /**
     * Called for each new listener. Returns the past events that it receives as well.
     * @protected
     * @param {keyof Events} _type
     * @returns {unknown[][]}
     */
    listenerAdded(_type) {
        return [];
    }

    /**
     * @param {keyof Events} type
     * @param {(...args: any) => void} listener
     * @param {boolean} isOnce
     */
    #add(type, listener, isOnce) {
        checkArgument(
            this.#types.includes(type),
            `there is no event "${String(type)}"; use one of ${this.#types.join(", ")}`,
        );
        checkArgument(typeof listener === "function", "a listener must be a function");
        const entry = { listener, isOnce };
        this.#listeners.set(type, [...(this.#listeners.get(type) ?? []), entry]);
        for (const args of this.listenerAdded(type)) queueMicrotask(() => this.#call(type, entry, args));
        return this;
    }

    /**
     * @param {keyof Events} type
     * @param {{ listener: (...args: any) => void, isOnce: boolean }} entry
     * @param {unknown[]} args
     */
    #call(type, entry, args) {
        if (!this.#listeners.get(type)?.includes(entry)) return;
        if (entry.isOnce) this.#keep(type, (other) => other !== entry);
        callOut(() => entry.listener(...args));
    }

    /**
     * @param {keyof Events} type
     * @param {(entry: { listener: unknown }) => boolean} isKept
     */
    #keep(type, isKept) {
        const kept = (this.#listeners.get(type) ?? []).filter(isKept);
        if (kept.length > 0) this.#listeners.set(type, kept);
        else this.#listeners.delete(type);
        return this;
    }
}
