// Nested objects in a flat map. Each field is one key, its path joined with `/`, so that concurrent writes to different
// fields are all kept. An object is stored as `{}` beside its fields. An array is one value.
import { isPlainObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./key-value.js").KeyValue} KeyValue */

/** @type {WeakMap<object, Record<string, Value>>} */
const trees = new WeakMap();

/**
 * Escapes as a JSON Pointer does (RFC 6901).
 * @param {string[]} path
 */
function toKey(path) {
    return path.map((name) => name.replaceAll("~", "~0").replaceAll("/", "~1")).join("/");
}

/** @param {string} key */
function toPath(key) {
    return key.split("/").map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
}

/**
 * Defines a field, so that a peer's key `__proto__` is one like any other.
 * @param {object} object
 * @param {string} name
 * @param {Value} value
 */
export function define(object, name, value) {
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
    return value;
}

/**
 * If a path has both a value and fields, the fields win, because they sort after it.
 * @param {Readonly<Record<string, Value>>} values
 */
function toTree(values) {
    /** @type {Record<string, Value>} */
    const root = {};
    for (const key of Object.keys(values).sort()) {
        const path = toPath(key);
        const name = path.pop() ?? "";
        let parent = root;
        for (const step of path) parent = isPlainObject(field(parent, step)) ? parent[step] : define(parent, step, {});
        define(parent, name, isPlainObject(values[key]) ? JSON.parse(JSON.stringify(values[key])) : values[key]);
    }
    return root;
}

/**
 * @param {Value} parent
 * @param {string} name
 */
export function field(parent, name) {
    return (isPlainObject(parent) || Array.isArray(parent)) && Object.hasOwn(parent, name)
        ? /** @type {Value} */ (parent)[name]
        : undefined;
}

/**
 * @param {KeyValue} map
 * @param {string[]} path
 * @returns {Value}
 */
export function read(map, path) {
    if (!trees.has(map.value)) trees.set(map.value, toTree(map.value));
    return path.reduce(field, trees.get(map.value));
}

/**
 * Returns the keys and values that put `value` at a path, for `KeyValue.assign`.
 * @param {KeyValue} map
 * @param {string[]} path
 * @param {Value} value `undefined` deletes.
 * @param {boolean} merges Whether an object keeps the fields that `value` lacks.
 */
export function assignments(map, path, value, merges) {
    /** @type {Map<string, Value>} */
    const result = new Map();
    const keys = Object.keys(map.value);
    /** @type {(path: string[], value: Value) => void} */
    const visit = (path, value) => {
        const key = toKey(path);
        if (!merges || !isPlainObject(value)) {
            for (const other of keys)
                if (path.length === 0 || other.startsWith(`${key}/`)) result.set(other, undefined);
        }
        if (path.length > 0) result.set(key, isPlainObject(value) ? {} : value);
        if (isPlainObject(value)) for (const [name, inner] of Object.entries(value)) visit([...path, name], inner);
    };
    for (let length = 1; length < path.length && value !== undefined; length++) {
        const key = toKey(path.slice(0, length));
        if (!isPlainObject(map.get(key))) result.set(key, {});
    }
    visit(path, value);
    return Object.fromEntries(result);
}
