import { define, isContainer, isSame } from "./values.js";
import { origins } from "./version.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./version.js").Version} Version */

/**
 * A place in the map, and what the mirror has there.
 * @typedef {object} Slot
 * @property {string[]} path It has the ids of items.
 * @property {Value} [value]
 * @property {Version} [version]
 * @property {string} [key]
 * @property {string} [segment]
 * @property {Map<string, Slot>} children For an array, in the order of its items.
 */

/** A mutable copy of a map. It is updated in place, so that a reference to one of its objects stays valid. */
export class Mirror {
    /** @type {Slot} */
    root = { path: [], value: {}, segment: "", children: new Map() };
    /**
     * An object that was assigned twice has two, and one that was removed has none.
     * @type {WeakMap<object, Set<Slot>>}
     */
    #slots = new WeakMap([[this.root.value, new Set([this.root])]]);
    /**
     * The objects that have left the map without this page's doing.
     * @type {WeakSet<object>}
     */
    dropped = new WeakSet();

    /** @param {string[]} path */
    at(path) {
        /** @type {Slot | undefined} */
        let slot = this.root;
        for (const name of path) slot = slot?.children.get(name);
        return slot?.value;
    }

    /** @param {object} target */
    slotsOf(target) {
        return [...(this.#slots.get(target) ?? [])];
    }

    /**
     * @param {Slot} slot
     * @param {Version | undefined} version
     * @param {Value} [written] What this page has just put there, whose objects then are those of the mirror.
     * @param {boolean} [isOwn]
     */
    update(slot, version, written, isOwn = false) {
        const container = version?.opened;
        const fits = container && isContainer(written) && Array.isArray(written) === container.isArray;
        if (slot.version === version && (!fits || written === slot.value)) return;
        const isKept = container?.segment === slot.segment && (isOwn || this.#slots.get(slot.value)?.size === 1);
        const target = fits ? written : container && (isKept ? slot.value : container.isArray ? [] : {});
        if (container?.segment !== slot.segment) this.#release(slot, isOwn);
        else if (target !== slot.value) this.#unlink(slot, isOwn);
        [slot.version, slot.key, slot.segment] = [version, version?.key, container?.segment];
        slot.value = target ?? (isSame(written, version?.content) ? written : version?.copy());
        if (!container) return;

        this.#slots.set(target, (this.#slots.get(target) ?? new Set()).add(slot));
        // In the middle of a swap an item has two places, and remains the first.
        if (this.#slots.get(target)?.size === 1) origins.set(target, container.key);
        this.#updateChildren(slot, container, fits ? written : undefined, isOwn);
    }

    /**
     * Follows this page's change of an array in place.
     * @type {(slot: Slot, version: Version | undefined, items: Value[]) => void}
     */
    updateItems(slot, version, items) {
        slot.version = version;
        if (version?.opened) this.#updateChildren(slot, version.opened, items, true);
    }

    /** @type {(slot: Slot, container: NonNullable<Version["opened"]>, written: Value, isOwn: boolean) => void} */
    #updateChildren(slot, { isArray, children }, written, isOwn) {
        const [former, target] = [slot.children, slot.value];
        const parts = !isArray || written?.length === children.size ? written : undefined;
        const values = Array.from(children, ([name, child], index) => {
            const inner = former.get(name) ?? { path: [...slot.path, name], children: new Map() };
            const key = isArray ? index : name;
            this.update(inner, child, parts && Object.hasOwn(parts, key) ? parts[key] : undefined, isOwn);
            return /** @type {[string, Slot]} */ ([name, inner]);
        });
        for (const [name, inner] of former) if (!children.has(name)) this.#release(inner, isOwn);
        slot.children = new Map(values);
        if (isArray) target.length = 0;
        else for (const name of Object.keys(target)) if (!children.has(name)) delete target[name];
        for (const [name, { value }] of values) {
            if (isArray) target.push(value);
            else define(target, name, value);
        }
    }

    /**
     * Follows this page's write of one field, or of one item at its index.
     * @type {(slot: Slot, name: string, version: Version | undefined, written: Value, index?: string) => void}
     */
    updateChild(slot, name, version, written, index = name) {
        /** @type {Slot} */
        const inner = slot.children.get(name) ?? { path: [...slot.path, name], children: new Map() };
        this.update(inner, version, written, true);
        if (version) (slot.children.set(name, inner), define(slot.value, index, inner.value));
        else (slot.children.delete(name), delete slot.value[index]);
    }

    /** @type {(slot: Slot, isOwn: boolean) => void} */
    #release(slot, isOwn) {
        this.#unlink(slot, isOwn);
        for (const inner of slot.children.values()) this.#release(inner, isOwn);
        slot.children = new Map();
    }

    /** @type {(slot: Slot, isOwn: boolean) => void} */
    #unlink(slot, isOwn) {
        if (this.#slots.get(slot.value)?.delete(slot) && !isOwn) this.dropped.add(slot.value);
        const [remaining] = this.#slots.get(slot.value) ?? [];
        if (remaining?.key) origins.set(slot.value, remaining.key);
    }
}
