// The values that the libraries up to 7099032f, or a program that uses keys as paths, have stored in a map.
//
// They stay as they are until the page writes to them, which stores the value in today's layout and deletes their keys.
import { DELETED, escaped, segmentIn, unescaped } from "./layout.js";
import { isFlag, isMark, parseRecord } from "./legacy-guesses.js";
import { generationOf, ID, isGeneration, MARK } from "./legacy-keys.js";
import { pathOf, resolve } from "./legacy-resolver.js";
import { decodeValue, define, isContainer, isPlainObject, isSame } from "./values.js";
import { Version } from "./version.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {{ stored?: Value, children: Map<string, Branch> }} Branch */

/**
 * The stored keys that begin with one name.
 * @typedef {object} Group
 * @property {Map<string, Uint8Array>} stored
 * @property {Set<string>} records Those that no page has named.
 * @property {ReturnType<typeof resolve> & { isObject: boolean, versions: Map<string, Version | undefined> }} [cache]
 */

export class LegacyValues {
    /** @type {Map<string, Group>} */
    #groups = new Map();
    /**
     * The values of the keys without a slash.
     * @type {Map<string, Uint8Array>}
     */
    #firsts = new Map();

    /**
     * Returns the key that a record is about.
     * @param {string} key
     */
    ownerOf(key) {
        return key.includes("/") ? parseRecord(key).key : key;
    }

    /** @param {string} key */
    groupOf(key) {
        return this.ownerOf(key).split("/", 1)[0];
    }

    /**
     * Returns whether the key is a record, which has no value of its own.
     * @type {(key: string, bytes: Uint8Array | undefined) => boolean}
     */
    store(key, bytes) {
        const name = this.groupOf(key);
        const isRecord = this.ownerOf(key) !== key || pathOf(key) !== key;
        const isSpecial = bytes && (isRecord || isMark(bytes));
        /** @type {Group} */
        const group = this.#groups.get(name) ?? { stored: new Map(), records: new Set() };
        if (key === name) void (bytes ? this.#firsts.set(key, bytes) : this.#firsts.delete(key));
        else if (bytes && !segmentIn(bytes)) group.stored.set(key, bytes);
        else group.stored.delete(key);
        group.records[isSpecial ? "add" : "delete"](key);
        group.cache = undefined;
        if (group.stored.size + group.records.size > 0) this.#groups.set(name, group);
        else this.#groups.delete(name);
        return isRecord;
    }

    /** @param {boolean} isNested */
    keys(isNested) {
        return [...this.#groups].flatMap(([name, { records }]) => {
            const isFlat = !isNested && records.size > 0 && !this.isObject(name);
            return isFlat ? [...this.#resolve(name).slots.keys()] : [name];
        });
    }

    /**
     * Whether the keys that begin with a name are certain to be the fields of an object.
     * @param {string} name
     */
    isObject(name) {
        return Boolean(this.#groups.get(name)?.records.size) && this.#resolve(name).isObject;
    }

    /**
     * Returns the value of a key.
     * @param {string} key
     * @param {boolean} isNested
     * @param {Version | undefined} own What the key itself stores.
     */
    versionOf(key, isNested, own) {
        const name = this.#groups.size > 0 ? this.groupOf(key) : key;
        const group = this.#groups.get(name);
        if (!group || (!isNested && group.records.size === 0)) return own;
        if (segmentIn(this.#firsts.get(name))) return own;
        const { slots, results, isObject, versions } = this.#resolve(name);
        const isWhole = isNested || isObject;
        if (isWhole && key !== name) return undefined;
        const id = isWhole ? "" : `/${key}`;
        if (versions.has(id)) return versions.get(id);
        const slot = slots.get(key);
        const content = isWhole ? assemble(name, results) : slot?.bytes && decodeValue(slot.bytes);
        const keys = isWhole
            ? this.#storedOf(name)
            : new Map(slot?.entries.map(({ stored, bytes }) => [stored, bytes]));
        const isPlain = own && keys.size === 1 && isSame(content, own.content);
        versions.set(id, isPlain ? own : content === undefined ? undefined : Version.ofLegacy(key, content, keys));
        return versions.get(id);
    }

    /** Returns what such a library has written to a value without knowing that it had been converted or overwritten. */
    losses() {
        return [...this.#groups].flatMap(([name, { stored, records }]) => {
            const segment = segmentIn(this.#firsts.get(name));
            const isLate = segment?.includes("x") ?? false;
            const slots = isLate || (!segment && records.size > 0) ? [...this.#resolve(name).slots.values()] : [];
            const entries = slots.flatMap(({ entries, values, bytes }) => {
                const changed = values.filter(({ guess, edit }) => edit && !isSame(guess?.bytes, edit.bytes));
                const edits = changed.flatMap(({ edit }) => edit ?? []);
                if (!isLate)
                    return edits.filter((edit) => !isContainer(decodeValue(edit.bytes)) && !isSame(edit.bytes, bytes));
                const guesses = values.flatMap(({ guess, edit }) => (!edit && guess) || []);
                return [
                    ...edits,
                    ...guesses,
                    ...entries.filter((entry) => entry.kind === "value" && stored.has(entry.stored)),
                ];
            });
            return entries
                .filter(({ bytes }) => !isFlag(bytes) && !isMark(bytes) && !isSame(decodeValue(bytes), {}))
                .map(({ key, stored, bytes }) => ({ path: pathOf(key), key: stored, bytes }));
        });
    }

    /** @param {string} name */
    #storedOf(name) {
        const [stored, first] = [new Map(this.#groups.get(name)?.stored), this.#firsts.get(name)];
        return first && !segmentIn(first) ? stored.set(name, first) : stored;
    }

    /** @param {string} name That of a group. */
    #resolve(name) {
        const group = /** @type {Group} */ (this.#groups.get(name));
        if (group.cache) return group.cache;
        const { slots, results } = resolve(this.#storedOf(name));
        const isOfObject = (/** @type {[string, Uint8Array]} */ [key, bytes]) =>
            this.ownerOf(key) !== key || pathOf(key) !== key || isMark(bytes);
        const isObject = [...results].some(isOfObject) || [...slots.values()].some(({ objects }) => objects.length > 0);
        return (group.cache = { slots, results, isObject, versions: new Map() });
    }
}

/**
 * Puts an object together from the keys of its fields.
 * @type {(name: string, results: Map<string, Uint8Array>) => Value}
 */
function assemble(name, results) {
    /** @type {Branch} */
    const root = { children: new Map() };
    for (const [key, bytes] of results) {
        const branch = key.split("/").reduce((parent, step) => {
            const child = parent.children.get(step) ?? { children: new Map() };
            parent.children.set(step, child);
            return child;
        }, root);
        branch.stored = decodeValue(bytes);
    }

    /** @type {(key: string, branch: Branch | undefined) => Value} */
    function valueOf(key, branch) {
        if (!branch) return undefined;
        const { stored, children } = branch;
        const generation = generationOf(stored, children.get(ID)?.stored);
        // Fields without the key of their object make one, unless that was deleted.
        if (!generation && !isPlainObject(stored) && results.has(`${DELETED}/${key}`)) return stored;
        const [prefix, fields] = generation ? [`${key}/${generation}`, children.get(generation)] : [key, branch];
        const object = isPlainObject(stored) && !isGeneration(stored[MARK]) ? stored : {};
        for (const own of Object.keys(object))
            if (results.has(`${DELETED}/${prefix}/${escaped(own)}`)) delete object[own];
        for (const [step, child] of fields?.children ?? []) {
            const value = step === ID || isGeneration(step) ? undefined : valueOf(`${prefix}/${step}`, child);
            if (value !== undefined) define(object, unescaped(step), value);
        }
        return isPlainObject(stored) || Object.keys(object).length > 0 ? object : stored;
    }

    return valueOf(name, root.children.get(name));
}
