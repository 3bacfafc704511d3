import { childKey, escaped, HIDDEN, isArraySegment, parseKey, segmentIn } from "./layout.js";
import { LegacyValues } from "./legacy-values.js";
import { decodeValue, fromUTF8 } from "./values.js";
import { Version } from "./version.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * A stored key, and those that continue it.
 * @typedef {object} Branch
 * @property {string} key
 * @property {Branch} [parent]
 * @property {Uint8Array} [bytes]
 * @property {Record<string, string | undefined>} notes
 * @property {Map<string, Map<string, Branch>>} containers By segment; only that of the marker shows.
 * @property {Version} [version] Until anything in it changes.
 */

/** The stored keys of a map, put together into values. */
export class Tree {
    /** Counts the changes. */
    revision = 0;
    legacy = new LegacyValues();
    /** @type {Map<string, Branch>} */
    #tops = new Map();
    /**
     * By the note `from`: the items that were moved here from one origin, of which its note `moved` names the true one.
     * @type {Map<string, Set<Branch>>}
     */
    #moved = new Map();

    /** @type {(key: string, bytes: Uint8Array | undefined) => void} */
    store(key, bytes) {
        this.revision++;
        const { top, steps, note } = parseKey(key);
        if (top === key && this.legacy.store(key, bytes)) return;
        let branch = branchIn(this.#tops, top, top, undefined);
        const owners = [{ siblings: this.#tops, name: top, branch }];
        for (const { segment, name } of steps) {
            const siblings = branch.containers.get(segment) ?? new Map();
            branch.containers.set(segment, siblings);
            branch = branchIn(siblings, name, childKey(branch.key, segment, name), branch);
            owners.push({ siblings, name, branch });
        }
        if (note) this.#note(branch, note, bytes && fromUTF8(bytes));
        else branch.bytes = bytes;
        invalidate(branch);
        for (const { siblings, name, branch } of owners.reverse()) {
            for (const [segment, children] of branch.containers) if (!children.size) branch.containers.delete(segment);
            if (!branch.bytes && !branch.containers.size && !Object.values(branch.notes).some(Boolean))
                siblings.delete(name);
        }
    }

    /**
     * Returns the keys that may have a value.
     * @param {boolean} isNested Whether keys with slashes stand for objects, as in `chain` and `observe`.
     */
    keys(isNested) {
        const own = [...this.#tops.keys()].filter((key) => !isNested || !key.includes("/"));
        return new Set([...own, ...this.legacy.keys(isNested)]);
    }

    /** @type {(key: string, isNested: boolean) => Version | undefined} */
    top(key, isNested) {
        const branch = this.#tops.get(key);
        const own = this.#versionOf(branch);
        const version = own?.children ? own : this.legacy.versionOf(key, isNested, own);
        if (version && !version.children) version.generation = `x${branch?.notes.next ?? ""}`;
        return version;
    }

    /**
     * Follows a path as far as it leads through stored containers, without putting those together.
     * @type {(key: string, path: string[], isNested: boolean) => { key: string, version?: Version, rest: string[] }}
     */
    follow(key, path, isNested) {
        let [branch, depth] = [this.#tops.get(key), 0];
        for (let segment; depth < path.length && (segment = segmentIn(branch?.bytes)); depth++) {
            key = childKey(key, segment, path[depth]);
            branch = branch?.containers.get(segment)?.get(path[depth]);
        }
        return { key, version: depth > 0 ? this.#versionOf(branch) : this.top(key, isNested), rest: path.slice(depth) };
    }

    /**
     * Whether a key has an object that is stored field by field.
     * @param {string} key
     */
    hasFields(key) {
        const segment = segmentIn(this.#tops.get(key)?.bytes);
        return segment ? !isArraySegment(segment) : this.legacy.isObject(key);
    }

    /**
     * Whether a container has, or has left behind, any key.
     * @type {(key: string, segment: string) => boolean}
     */
    isOccupied(key, segment) {
        return this.#branchAt(key)?.containers.has(segment) ?? false;
    }

    /**
     * Returns the path of a stored key, in which an item has its index, or `-` if it is gone. If a container on the way
     * has ended, the path leads to that, and the value is all that is left of it.
     * @param {string} key
     * @returns {{ path: string, value: Value, end?: string }} `end` names that container.
     */
    describe(key) {
        const { top, steps } = parseKey(key);
        let [branch, path] = [this.#tops.get(top), top];
        for (const { segment, name } of steps) {
            if (!branch || segmentIn(branch.bytes) !== segment)
                return { path, value: branch && remainsOf(branch, segment), end: `${branch?.key}/${segment}` };
            const ids = isArraySegment(segment) && [...(this.#versionOf(branch)?.children?.keys() ?? [])];
            path += `/${ids ? (ids.includes(name) ? ids.indexOf(name) : "-") : escaped(name)}`;
            branch = branch.containers.get(segment)?.get(name);
        }
        return { path, value: this.#versionOf(branch)?.copy() };
    }

    /** @param {string} key */
    #branchAt(key) {
        const { top, steps } = parseKey(key);
        let branch = this.#tops.get(top);
        for (const { segment, name } of steps) branch = branch?.containers.get(segment)?.get(name);
        return branch;
    }

    /** @type {(branch: Branch, kind: string, text: string | undefined) => void} */
    #note(branch, kind, text) {
        if (kind === "moved") this.#moved.get(branch.key)?.forEach(invalidate);
        if (kind === "from") this.#moved.get(branch.notes.from ?? "")?.delete(branch);
        if (kind === "from" && text) this.#moved.set(text, (this.#moved.get(text) ?? new Set()).add(branch));
        branch.notes[kind] = text;
    }

    /** @type {(branch: Branch | undefined) => Version | undefined} */
    #versionOf(branch) {
        if (!branch?.bytes || branch.version) return branch?.version;
        const { key, bytes } = branch;
        const segment = segmentIn(bytes);
        if (!segment) return (branch.version = new Version(key, bytes));
        /** @type {[Map<string, Version>, Map<string, string>]} */
        const [children, places] = [new Map(), new Map()];
        for (const [name, child] of inOrder(branch, segment)) {
            const [version, { at, from }] = [this.#versionOf(child), child.notes];
            if (!version || at === HIDDEN) continue;
            if (from && (this.#tops.get(from)?.notes.moved ?? child.key) !== child.key) continue;
            children.set(name, version);
            if (at) places.set(name, at);
        }
        return (branch.version = new Version(key, bytes, children, places));
    }
}

/** @type {(siblings: Map<string, Branch>, name: string, key: string, parent: Branch | undefined) => Branch} */
function branchIn(siblings, name, key, parent) {
    const branch = siblings.get(name) ?? { key, parent, notes: {}, containers: new Map() };
    siblings.set(name, branch);
    return branch;
}

/** @param {Branch | undefined} branch */
function invalidate(branch) {
    for (; branch; branch = branch.parent) branch.version = undefined;
}

/** @type {(branch: Branch, segment: string) => [string, Branch][]} */
function inOrder(branch, segment) {
    const placeOf = (/** @type {[string, Branch]} */ entry) => entry[1].notes.at ?? entry[0];
    return [...(branch.containers.get(segment) ?? [])].sort((one, other) => (placeOf(one) < placeOf(other) ? -1 : 1));
}

/**
 * @param {Branch} branch
 * @param {string} [segment]
 * @returns {Value}
 */
function remainsOf(branch, segment) {
    segment ??= branch.bytes ? segmentIn(branch.bytes) : [...branch.containers.keys()][0];
    if (!segment) return branch.bytes && decodeValue(branch.bytes);
    const parts = inOrder(branch, segment)
        .map(([name, child]) => [name, remainsOf(child)])
        .filter(([, part]) => part !== undefined);
    if (parts.length === 0 && segmentIn(branch.bytes) !== segment) return undefined;
    return isArraySegment(segment) ? parts.map(([, part]) => part) : Object.fromEntries(parts);
}
