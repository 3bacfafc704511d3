import { field } from "./merge.js";
import { identities } from "./tree.js";
import { define, encodeValue, fromUTF8, isPlainObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/** @param {Value} value */
export function isContainer(value) {
    return Array.isArray(value) || isPlainObject(value);
}

/**
 * Calls `body` for each object and array in a value.
 * @param {Value} value
 * @param {string[]} path
 * @param {(object: object, path: string[]) => unknown} body
 */
export function visit(value, path, body) {
    if (!isContainer(value)) return;
    body(value, path);
    for (const [name, inner] of Object.entries(value)) if (isContainer(inner)) visit(inner, [...path, name], body);
}

/** A mutable copy of a tree. It is updated in place, so that a reference to one of its objects stays valid. */
export class Mirror {
    /** @type {Record<string, Value>} */
    root = {};
    /** @type {WeakSet<object>} */
    #dropped = new WeakSet();
    /**
     * The objects that the current update has reached, with their new values.
     * @type {Map<object, Value>}
     */
    #updated = new Map();
    /**
     * The paths of each object, by their JSON; `undefined` until a write needs them.
     * @type {WeakMap<object, Map<string, string[]>> | undefined}
     */
    #paths;
    /**
     * The identities of the objects in the fields of each object. One that was assigned twice has two.
     * @type {WeakMap<object, Map<string, import("./tree.js").Identity | undefined>>}
     */
    #identities = new WeakMap();

    /** @param {Record<string, Value>} tree */
    update(tree) {
        this.#merge(this.root, tree);
        this.#updated.clear();
        this.#paths = undefined;
    }

    /**
     * Takes the paths from the objects of a stored value that is about to change. An update must follow.
     * @param {string[]} path
     * @returns {object[]} Those objects.
     */
    beginChange(path) {
        /** @type {object[]} */
        const objects = [];
        visit(path.reduce(field, this.root), path, (object, at) => {
            this.#paths?.get(object)?.delete(JSON.stringify(at));
            objects.push(object);
        });
        return objects;
    }

    /**
     * A failed write is undone with new objects, so those that it has taken out of the tree must not be written.
     * @param {object[]} objects
     */
    noteFailure(objects) {
        for (const object of objects) this.#dropped.add(object);
    }

    /**
     * Updates only one stored value.
     * @param {string[]} path
     * @param {Value} value
     */
    updateAt(path, value) {
        const [parent, name] = [path.slice(0, -1).reduce(field, this.root), path[path.length - 1]];
        if (value !== undefined) this.#index(this.#mergeField(parent, name, value, true), path);
        this.#updated.clear();
    }

    /**
     * Whether a stored value equals this one.
     * @param {string[]} path
     * @param {Value} value
     */
    has(path, value) {
        const own = path.reduce(field, this.root);
        if (own === undefined || value === undefined) return own === value;
        const text = canonical(own);
        return text !== undefined && text === canonical(value);
    }

    /**
     * Whether an update has taken an object out of the tree.
     * @param {object} target
     */
    wasDropped(target) {
        return this.#dropped.has(target);
    }

    /**
     * An object that was assigned twice has two paths, and one that was removed has none.
     * @param {object} target
     */
    pathsTo(target) {
        if (!this.#paths) {
            this.#paths = new WeakMap();
            this.#index(this.root, []);
        }
        return [...(this.#paths.get(target)?.values() ?? [])];
    }

    /**
     * Returns the value at a path, or the outermost array on the way, because that is stored as one value.
     * @param {string[]} path
     */
    storedValue(path) {
        let [value, length] = /** @type {[Value, number]} */ ([this.root, 0]);
        while (length < path.length && !Array.isArray(value)) value = field(value, path[length++]);
        return { prefix: path.slice(0, length), value };
    }

    /** @type {(value: Value, path: string[]) => void} */
    #index(value, path) {
        const paths = this.#paths;
        visit(value, path, (object, at) =>
            paths?.set(object, (paths.get(object) ?? new Map()).set(JSON.stringify(at), at)),
        );
    }

    /**
     * `isOwn` says that the mirror's objects have just been written, and so take on their new identities.
     * @type {(parent: object, name: string, value: Value, isOwn: boolean) => Value}
     */
    #mergeField(parent, name, value, isOwn) {
        const known = this.#identities.get(parent) ?? new Map();
        const [former, identity, old] = [known.get(name), identities.get(value), field(parent, name)];
        if (former || identity) this.#identities.set(parent, known.set(name, identity));
        // A guessed object is the one that it turns out to stand for.
        const isAdopted = identity?.objects.includes(former?.guessed);
        const isOther = !isOwn && former && former.generation !== identity?.generation && !isAdopted;
        if (isOther) this.#drop(old);
        return define(parent, name, this.#merge(isOther ? undefined : old, value, isOwn));
    }

    /** @type {(old: Value, value: Value, isOwn?: boolean) => Value} */
    #merge(old, value, isOwn = false) {
        if (this.#updated.has(old)) {
            if (JSON.stringify(this.#updated.get(old)) === JSON.stringify(value)) return old;
            return this.#merge(undefined, value);
        }
        const isAlike = isContainer(old) && isContainer(value) && Array.isArray(old) === Array.isArray(value);
        if (!isAlike) this.#drop(old);
        if (!isContainer(value)) return value;
        const target = isAlike ? old : Array.isArray(value) ? [] : {};
        this.#updated.set(target, value);
        if (Array.isArray(value)) {
            const [before, matches] = [target.splice(0), new Set()];
            for (const [index, match] of matchElements(before, value).entries()) {
                target.push(this.#merge(match, value[index], isOwn));
                matches.add(match);
            }
            for (const element of before) if (!matches.has(element)) this.#drop(element);
            return target;
        }
        for (const name of Object.keys(target)) {
            if (Object.hasOwn(value, name)) continue;
            this.#drop(target[name]);
            this.#identities.get(target)?.delete(name);
            delete target[name];
        }
        for (const [name, inner] of Object.entries(value)) this.#mergeField(target, name, inner, isOwn);
        return target;
    }

    /** @param {Value} value */
    #drop(value) {
        if (!isContainer(value)) return;
        this.#dropped.add(value);
        for (const inner of Object.values(value)) this.#drop(inner);
    }
}

/**
 * Returns the former object for each element of an array: an equal one, or else one with the same field `id`.
 * Alike objects are matched in order, unless their number has changed, which leaves open which ones remain.
 * @param {Value[]} before
 * @param {Value[]} after
 */
function matchElements(before, after) {
    /** @type {Value[]} */
    const matches = after.map(() => undefined);
    let unmatched = before.filter(isContainer);
    for (const keyOf of [canonical, (/** @type {Value} */ element) => JSON.stringify(field(element, "id"))]) {
        const indices = [...after.keys()].filter((index) => !matches[index] && isContainer(after[index]));
        const candidates = groupBy(unmatched, keyOf);
        for (const [key, places] of groupBy(indices, (index) => keyOf(after[index]))) {
            const alike = candidates.get(key);
            if (key === undefined || alike?.length !== places.length) continue;
            places.forEach((index, number) => (matches[index] = alike[number]));
            candidates.delete(key);
        }
        unmatched = [...candidates.values()].flat();
    }
    return matches;
}

/**
 * @template Item
 * @param {Item[]} items
 * @param {(item: Item) => string | undefined} keyOf
 */
function groupBy(items, keyOf) {
    /** @type {Map<string | undefined, Item[]>} */
    const groups = new Map();
    for (const item of items) {
        const key = keyOf(item);
        if (!groups.has(key)) groups.set(key, []);
        groups.get(key)?.push(item);
    }
    return groups;
}

/** @param {Value} value */
function canonical(value) {
    try {
        return fromUTF8(encodeValue(value));
    } catch {
        // The assignment of this element has thrown, and the update removes it.
        return undefined;
    }
}
