import { areAlike } from "./entries.js";
import { checkArgument } from "./errors.js";
import { matchItems, unmovedItems } from "./item-matching.js";
import { childKey, HIDDEN, isArraySegment, isTopKey, nameFor, parseKey, segmentFor } from "./layout.js";
import { placeBetween } from "./places.js";
import { checkName, encodeValue, field, fromUTF8, isContainer, isRelative, isSame, textOf, toUTF8 } from "./values.js";
import { origins, Version } from "./version.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {NonNullable<Version["opened"]>} Container */

/**
 * @typedef {object} Manner
 * @property {boolean} [merges] Whether an object keeps the fields that the value lacks.
 * @property {boolean} [isSingle] Whether an object or an array stays a single value, unless its key has a container.
 * @property {boolean} [isInitial] Whether the value counts only once, even if it was deleted since.
 * @property {(value: Value, key: string) => boolean} [isLive] Whether an object is the observed one at this key.
 * @property {import("./moves.js").Moves} [moves] Makes a mere removal of items hide them, so that they can return.
 */

/** Collects the writes that turn the versions which the page has seen into its new values. */
export class Change {
    /** @type {import("./entries.js").Write[]} */
    writes = [];
    /**
     * The items that were removed.
     * @type {Version[]}
     */
    removals = [];
    /**
     * Those of them that were only hidden.
     * @type {Version[]}
     */
    hidden = [];
    /**
     * The keys of the hidden items that show again.
     * @type {Set<string>}
     */
    returned = new Set();
    /**
     * The values that were added to an array, by their new keys.
     * @type {Map<string, Value>}
     */
    additions = new Map();
    #tree;
    #entries;
    #manner;

    /**
     * @param {import("./tree.js").Tree} tree
     * @param {import("./entries.js").Entries} entries
     * @param {Manner} manner
     */
    constructor(tree, entries, manner) {
        this.#tree = tree;
        this.#entries = entries;
        this.#manner = manner;
    }

    /**
     * Writes at a path inside a value, and returns the new version there.
     * @param {{ key: string, version?: Version, rest: string[] }} place See `Tree.follow`.
     * @param {Version | undefined} seen What the page has seen at the end of the path.
     * @param {Value} value `undefined` deletes.
     * @returns {Version | undefined}
     */
    assignAt({ key, version, rest }, seen, value) {
        const isItem = isArraySegment(parseKey(key).steps.at(-1)?.segment);
        checkArgument(version || !isItem, "an array has no such item; to add one, write a longer copy of the array");
        if (rest.length === 0) return this.assign(seen?.key ?? key, seen, value, seen !== version);
        const [name, ...others] = rest;
        if (!version?.opened) {
            if (value !== undefined)
                this.assign(
                    key,
                    version,
                    rest.reduceRight((inner, at) => ({ [at]: inner }), value),
                );
            return undefined;
        }
        const { segment, children } = version.opened;
        const inner = { key: childKey(key, segment, name), version: children.get(name), rest: others };
        return this.#inside(version, () => this.assignAt(inner, seen, value));
    }

    /**
     * @param {string} key
     * @param {Version | undefined} seen
     * @param {Value} value
     * @param {boolean} isNamed Whether the page writes this very key, which may have changed since it was seen.
     * @returns {Version | undefined}
     */
    assign(key, seen, value, isNamed = false) {
        const { isSingle, isInitial, isLive } = this.#manner;
        if (seen && isLive?.(value, key)) return seen;
        const staysSingle = !isContainer(value) || (isSingle && isTopKey(key) && !seen?.children);
        const id = staysSingle ? undefined : field(value, "id");
        const formerID = id === undefined ? id : seen?.opened?.children.get("id")?.content;
        const isOther = formerID !== undefined && !isSame(id, formerID) && !this.#manner.merges;
        if (!staysSingle && !isOther && seen?.opened?.isArray === Array.isArray(value)) {
            if (!seen.children && isSame(seen.content, value)) return seen;
            const container = seen.opened;
            return this.#inside(seen, () =>
                (container.isArray ? this.#items : this.#fields).call(this, container, value),
            );
        }
        const bytes = staysSingle && value !== undefined ? encodeValue(value) : undefined;
        const isUnchanged = bytes && seen && (seen.legacy ? isSame(seen.content, value) : areAlike(seen.bytes, bytes));
        if (isUnchanged && (!isNamed || areAlike(this.#entries.get(key), storedBytes(seen)))) return seen;

        let version = bytes && new Version(key, bytes);
        if (!staysSingle) {
            // Of concurrent replacements by different objects, one stays whole.
            const own = isOther ? `i${nameFor(textOf(id) ?? "").slice(0, 8)}` : "";
            version = Version.of(key, value, this.#generationFor(key, seen, Array.isArray(value)) + own);
        }
        const basis = {
            seen: storedBytes(seen),
            initial: isInitial,
            isRelative: bytes && !isInitial && isRelative(seen?.content, value),
        };
        if (version) this.#createChildren(version);
        if (version || seen || isTopKey(key)) this.writes.push({ key, bytes: version?.bytes, ...basis });
        if (seen) this.#removeChildren(seen);
        const isRemoval = seen && !version && isArraySegment(parseKey(key).steps.at(-1)?.segment);
        if (isRemoval) for (const kind of ["at", "from"]) this.note(key, kind, undefined);
        else if (seen?.children) this.#endGeneration(key);
        return version;
    }

    /**
     * Writes what the library knows about a key; see docs/reference/formats.md.
     * @param {string} key
     * @param {string} kind
     * @param {string | undefined} text
     * @param {string} [former] What this change may have written there before.
     */
    note(key, kind, text, former) {
        const [fallback, bytes] = [former, text].map((words) => (words ? toUTF8(words) : undefined));
        const seen = this.#entries.get(`${key}/~${kind}`) ?? fallback;
        if (!areAlike(seen, bytes)) this.writes.push({ key: `${key}/~${kind}`, bytes, seen });
    }

    /** @type {(key: string, kind: string) => string} */
    noteAt(key, kind) {
        return fromUTF8(this.#entries.get(`${key}/~${kind}`) ?? new Uint8Array());
    }

    /**
     * Makes a container of an object or an array that is a single value, if `write` changes anything in it.
     * @type {(version: Version, write: () => Version | undefined) => Version | undefined}
     */
    #inside(version, write) {
        const start = this.writes.length;
        const result = write();
        if (version.children || !version.opened || this.writes.length === start) return result;
        const [edits, { key, bytes }] = [this.writes.splice(start), version.opened];
        this.#createChildren(version.opened);
        // Native nodes write single values, and an edit of one must rank with theirs.
        this.writes.push({ key, bytes, seen: storedBytes(version), initial: !isTopKey(key) });
        this.#removeChildren(version);
        if (isTopKey(key)) this.#endGeneration(key);
        this.writes = this.writes.concat(edits);
        return result;
    }

    /** @type {(container: Container, value: Record<string, Value>) => Version} */
    #fields({ key, bytes, segment, children }, value) {
        const { merges = false } = this.#manner;
        const result = new Map(children);
        for (const name of new Set([...(merges ? [] : children.keys()), ...Object.keys(value)])) {
            checkName(name, "a key");
            const child = this.assign(childKey(key, segment, name), children.get(name), field(value, name), merges);
            if (child) result.set(name, child);
            else result.delete(name);
        }
        return new Version(key, bytes, result);
    }

    /** @type {(container: Container, values: Value[]) => Version} */
    #items({ key, bytes, segment, children, places: formerPlaces }, values) {
        const [ids, items, manner] = [[...children.keys()], [...children.values()], this.#manner];
        const matches = matchItems(items, values);
        const [unmoved, kept] = [unmovedItems(matches), new Set(matches)];
        const [result, places] = [new Map(), new Map(formerPlaces)];
        const placeOf = (/** @type {number | undefined} */ item) =>
            places.get(ids[item ?? -1]) ?? ids[item ?? -1] ?? "";
        const prefix = childKey(key, segment, "");
        // An item is always given whole.
        this.#manner = { ...manner, merges: false };
        for (let index = 0, next = 0, place = ""; index < values.length; index++) {
            while (next < values.length && (next < index || !unmoved.has(matches[next]))) next++;
            place = next === index ? placeOf(matches[index]) : placeBetween(place, placeOf(matches[next]));
            const value = values[index];
            if (value === undefined) encodeValue(values);
            const item = items[matches[index] ?? -1] ?? this.#returning(prefix, value);
            const id = item?.key.slice(prefix.length) ?? place;
            result.set(id, item ? this.assign(item.key, item, value) : this.#addItem(prefix + place, value));
            if (!item || next === index) continue;
            this.note(item.key, "at", place, places.get(id));
            places.set(id, place);
        }
        // A new value may be refused later, which must also undo the removals.
        const hides = manner.moves && values.every((value, at) => matches[at] !== undefined || origins.get(value));
        for (const [index, item] of items.entries()) {
            if (kept.has(index)) continue;
            this.removals.push(item);
            if (hides) this.hidden.push(item);
            else this.assign(item.key, item, undefined);
            if (hides || !this.#entries.get(item.key))
                this.note(item.key, "at", hides ? HIDDEN : undefined, places.get(ids[index]));
        }
        this.#manner = manner;
        return new Version(key, bytes, result, places);
    }

    /** @type {(prefix: string, value: Value) => Version | undefined} */
    #returning(prefix, value) {
        const item = this.#manner.moves?.findHidden(prefix, value);
        if (!item || this.returned.has(item.key)) return undefined;
        this.returned.add(item.key);
        return item;
    }

    /** @type {(key: string, value: Value) => Version} */
    #addItem(key, value) {
        this.additions.set(key, value);
        const item = Version.ofItem(key, value);
        this.#create(item);
        return item;
    }

    /** @param {Version} version */
    #create(version) {
        this.#createChildren(version);
        this.writes.push({ key: version.key, bytes: version.bytes, initial: true });
    }

    /**
     * The keys of shared state reach peers one by one, so a container follows its children.
     * @param {Version} version
     */
    #createChildren({ children, places }) {
        for (const [name, child] of children ?? []) {
            const place = places?.get(name);
            if (place) this.writes.push({ key: `${child.key}/~at`, bytes: toUTF8(place), initial: true });
            this.#create(child);
        }
    }

    /** @param {Version} version */
    #removeChildren({ key: own, children, legacy }) {
        for (const [key, seen] of legacy ?? []) if (key !== own) this.writes.push({ key, seen });
        for (const child of children?.values() ?? []) {
            this.writes.push({ key: child.key, seen: child.bytes });
            for (const kind of ["at", "from", "next"]) this.note(child.key, kind, undefined);
            this.#removeChildren(child);
        }
    }

    /** @param {string} key */
    #endGeneration(key) {
        this.note(key, "next", String(this.#nextGeneration(key) + 1));
    }

    /** @param {string} key */
    #nextGeneration(key) {
        return Math.max(0, parseInt(this.noteAt(key, "next")) || 0);
    }

    /**
     * Every page that has seen the same deletions chooses the same generation, so their containers are one.
     * @type {(key: string, seen: Version | undefined, isArray: boolean) => string}
     */
    #generationFor(key, seen, isArray) {
        const isUnseen = !seen && this.#entries.get(key);
        for (let number = this.#nextGeneration(key) + (seen?.children ? 1 : 0); ; number++) {
            const generation = String(number || "");
            // A native node deletes only the key of a container, and leaves its children.
            if (isUnseen || !this.#tree.isOccupied(key, segmentFor(isArray, generation))) return generation;
        }
    }
}

/** @param {Version | undefined} version */
function storedBytes(version) {
    return version?.legacy ? version.legacy.get(version.key) : version?.bytes;
}
