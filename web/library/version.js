import { childKey, isArraySegment, markerOf, nameFor, segmentFor, segmentIn } from "./layout.js";
import { firstPlace } from "./places.js";
import { checkName, decodeValue, encodeValue, field, isContainer, textOf } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * The key of each object and array that the page has got from a map; empty for a part of a single value.
 * @type {WeakMap<object, string>}
 */
export const origins = new WeakMap();

/** What a key of a map holds at one moment: a single value, or a container with its children. It never changes. */
export class Version {
    /** @type {{ content?: Value, value?: Value, opened?: Version }} */
    #cache = {};
    /**
     * For a value in the layout of earlier libraries: the keys that store it.
     * @type {Map<string, Uint8Array> | undefined}
     */
    legacy;
    /** That of the container which this becomes, if it is an object or an array that is stored as a single value. */
    generation = "x";

    /**
     * @param {string} key
     * @param {Uint8Array} bytes
     * @param {Map<string, Version>} [children] The fields by name, or the items by id and in their order.
     * @param {Map<string, string>} [places] Those of the items whose place is not their name.
     */
    constructor(key, bytes, children, places) {
        this.key = key;
        this.bytes = bytes;
        this.children = children;
        this.places = places;
        this.segment = (children && segmentIn(bytes)) ?? "";
    }

    /**
     * Returns a new value as it is stored. Every device gives the same name to equal items at one index, and to items
     * with an `id` that differ only in their arrays, such as the columns of a board.
     * @param {string} key
     * @param {Value} value
     * @returns {Version}
     */
    static of(key, value, generation = "") {
        if (!isContainer(value)) return new Version(key, encodeValue(value));
        const segment = segmentFor(Array.isArray(value), generation);
        /** @type {[Map<string, Version>, Map<string, string>]} */
        const [children, places] = [new Map(), new Map()];
        for (const [index, item] of Array.isArray(value) ? value.entries() : []) {
            const fields = field(item, "id") === undefined ? [] : Object.entries(item);
            const frame = fields.map(([name, part]) => [name, Array.isArray(part) ? [] : part]);
            const id = fields.length > 0 && textOf(Object.fromEntries(frame));
            const own = id && firstPlace(-1, nameFor(id));
            const hasID = own && !children.has(own);
            const place = firstPlace(index, nameFor((hasID ? id : textOf(item)) ?? ""));
            const name = hasID ? own : place;
            const make = hasID && Object.values(item).some(Array.isArray) ? Version.of : Version.ofItem;
            children.set(name, make(childKey(key, segment, name), item));
            if (hasID) places.set(name, place);
        }
        for (const name of Array.isArray(value) ? [] : Object.keys(value).sort()) {
            checkName(name, "a key");
            if (value[name] !== undefined) children.set(name, Version.of(childKey(key, segment, name), value[name]));
        }
        return new Version(key, markerOf(segment), children, places);
    }

    /**
     * An item is a single value until it is edited, which saves most keys. JSON cannot hold one with binary parts.
     * @type {(key: string, value: Value) => Version}
     */
    static ofItem(key, value) {
        return hasBinaryPart(value) ? Version.of(key, value) : new Version(key, encodeValue(value));
    }

    /** @type {(key: string, content: Value, legacy: Map<string, Uint8Array>) => Version} */
    static ofLegacy(key, content, legacy) {
        const version = new Version(key, legacy.get(key) ?? new Uint8Array());
        [version.#cache.content, version.legacy] = [content, legacy];
        return version;
    }

    get isArray() {
        return isArraySegment(this.segment);
    }

    /** The value, which only the library has. */
    get content() {
        if (!("content" in this.#cache))
            this.#cache.content = this.children ? this.#assemble(({ content }) => content) : decodeValue(this.bytes);
        return this.#cache.content;
    }

    /**
     * The value for the page. It shares its unchanged parts with the version before.
     * @returns {Value}
     */
    get value() {
        return (this.#cache.value ??= this.#handOut(({ value }) => value));
    }

    /**
     * Returns a value that the page may change.
     * @returns {Value}
     */
    copy() {
        return this.#handOut((child) => child.copy());
    }

    /**
     * This container, or the one that this becomes at the first write inside it; `undefined` for any other value.
     * @returns {Version & { children: Map<string, Version> } | undefined}
     */
    get opened() {
        if (this.children) return /** @type {any} */ (this);
        if (isContainer(this.content)) this.#cache.opened ??= Version.of(this.key, this.content, this.generation);
        return /** @type {any} */ (this.#cache.opened);
    }

    /** @type {(read: (child: Version) => Value) => Value} */
    #assemble(read) {
        const children = [...(this.children ?? [])];
        if (this.isArray) return children.map(([, child]) => read(child));
        return Object.fromEntries(children.map(([name, child]) => [name, read(child)]));
    }

    /** @type {(read: (child: Version) => Value) => Value} */
    #handOut(read) {
        const single = () => (this.legacy ? structuredClone(this.content) : decodeValue(this.bytes));
        const value = this.children ? this.#assemble(read) : single();
        if (!isContainer(value)) return value;
        for (const part of this.children ? [] : Object.values(value)) if (isContainer(part)) origins.set(part, "");
        origins.set(value, this.key);
        return value;
    }
}

/** @type {(version: Version | undefined, path: string[]) => Version | undefined} */
export function descend(version, path) {
    return path.reduce((parent, name) => parent?.opened?.children.get(name), version);
}

/** @type {(value: Value) => boolean} */
function hasBinaryPart(value) {
    return isContainer(value) && Object.values(value).some((part) => part instanceof Uint8Array || hasBinaryPart(part));
}
