// The application's values as bytes. The encoding leaves ordinary strings as they are, so that tabs and the command
// line read each other's values.
import { checkArgument, MeshError, messageOf } from "./errors.js";

/**
 * Whatever JSON can hold, or a `Uint8Array`.
 * @typedef {any} Value
 */

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenientDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Precedes binary data that could be mistaken for text. It is not UTF-8 itself. */
const BINARY_PREFIX = Uint8Array.of(0xff, 0x62, 0x69, 0x6e);

/** Begins the value of a container's key, and so no string that is stored as plain text. */
export const MARKER = "~mesh:";
/** Matches every JSON text, and few others. */
const LIKE_JSON = /^\s*(?:["[{]|(?:true|false|null|-?\d[\d.eE+-]*)\s*$)/;

/** @param {string} text */
export function toUTF8(text) {
    return encoder.encode(text);
}

/** @param {Uint8Array} bytes */
export function fromUTF8(bytes) {
    return lenientDecoder.decode(bytes);
}

/**
 * Returns the text, or `undefined` if the bytes are not UTF-8.
 * @param {Uint8Array} bytes
 */
export function fromValidUTF8(bytes) {
    try {
        return strictDecoder.decode(bytes);
    } catch {
        return undefined;
    }
}

/**
 * Whether a string has no unpaired surrogate, which UTF-8 cannot represent.
 * @param {string} text
 */
export function isWellFormed(text) {
    return !/\p{Surrogate}/u.test(text);
}

/**
 * @param {unknown} name
 * @param {string} what
 * @returns {asserts name is string}
 */
export function checkName(name, what) {
    checkArgument(typeof name === "string" && isWellFormed(name), `${what} must be a string of whole characters`);
}

/** @param {Uint8Array[]} parts */
export function concatenate(parts) {
    const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
    let offset = 0;
    for (const part of parts) {
        whole.set(part, offset);
        offset += part.length;
    }
    return whole;
}

/** @param {Uint8Array} bytes */
export function toHex(bytes) {
    return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/**
 * Returns eight hexadecimal digits, which tell values apart but are no protection. Source: the hash FNV-1a.
 * @param {Uint8Array} bytes
 */
export function digestOf(bytes) {
    const hash = bytes.reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193), 0x811c9dc5);
    return (hash >>> 0).toString(16).padStart(8, "0");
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

/** @param {string} hex */
export function fromHex(hex) {
    return Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

/**
 * @param {Uint8Array} first
 * @param {Uint8Array} second
 */
export function areEqual(first, second) {
    return first.length === second.length && first.every((byte, index) => byte === second[index]);
}

/**
 * @param {unknown} value
 * @returns {value is Record<string, Value>}
 */
export function isPlainObject(value) {
    return (
        typeof value === "object" && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value))
    );
}

/** @param {Value} value */
export function isContainer(value) {
    return Array.isArray(value) || isPlainObject(value);
}

/** @type {(first: Value, second: Value) => boolean} */
export function isSame(first, second) {
    if (!first || !second || typeof first !== "object" || typeof second !== "object") return first === second;
    if (first instanceof Uint8Array) return second instanceof Uint8Array && areEqual(first, second);
    if (!isContainer(first) || !isContainer(second)) return false;
    const names = Object.keys(first);
    return (
        Array.isArray(first) === Array.isArray(second) &&
        names.length === Object.keys(second).length &&
        names.every((name) => isSame(first[name], field(second, name)))
    );
}

/** @type {(parent: Value, name: string) => Value} */
export function field(parent, name) {
    return isContainer(parent) && Object.hasOwn(parent, name) ? /** @type {Value} */ (parent)[name] : undefined;
}

/**
 * Whether two users who make this change may each mean their own, as with an increment, a `push` or a move.
 * @type {(before: Value, after: Value) => boolean}
 */
export function addsUp(before, after) {
    if (typeof after === "number") return before !== after;
    if (Array.isArray(after) && after.length !== (before?.length ?? 0)) return true;
    const names = Array.isArray(after) || isPlainObject(after) ? Object.keys(after) : [];
    return names.some((name) => addsUp(field(before, name), after[name]));
}

/**
 * Whether a write may be computed from the value before it, so that an equal write is a conflict too. A missing number
 * counts as 0.
 * @type {(before: Value, after: Value) => boolean}
 */
export function isRelative(before, after) {
    return before === undefined ? typeof after === "number" && after !== 0 : addsUp(before, after);
}

/**
 * Returns the same text for equal values.
 * @param {Value} value
 * @returns {string | undefined}
 */
export function textOf(value) {
    return JSON.stringify(value, (_, part) => {
        if (part instanceof Uint8Array) return [MARKER, toHex(part)];
        return isPlainObject(part) ? sorted(part) : part;
    });
}

/** @param {object} object */
function sorted(object) {
    return Object.fromEntries(Object.entries(object).sort(([first], [second]) => (first < second ? -1 : 1)));
}

/**
 * Returns a copy that no later change of the page reaches, and throws unless the value can be stored.
 * @type {(value: Value, note?: (copy: object, original: object) => void, ancestors?: object[]) => Value}
 */
export function copyOf(value, note, ancestors = []) {
    if (!isContainer(value)) return value === undefined ? value : decodeValue(encodeValue(value));
    checkArgument(!ancestors.includes(value), "a shared object cannot contain itself");
    const inner = (/** @type {Value} */ part) => copyOf(part, note, [...ancestors, value]);
    const copy = Array.isArray(value)
        ? Array.from(value, inner)
        : Object.fromEntries(Object.entries(value).map(([name, part]) => [name, inner(part)]));
    note?.(copy, value);
    return copy;
}

/**
 * @param {Value} value
 * @returns {Uint8Array}
 */
export function encodeValue(value) {
    if (value instanceof Uint8Array) {
        const isAmbiguous = hasBinaryPrefix(value) || fromValidUTF8(value) !== undefined;
        return concatenate(isAmbiguous ? [BINARY_PREFIX, value] : [value]);
    }
    const isPlain = typeof value === "string" && isWellFormed(value) && !value.startsWith(MARKER);
    if (isPlain && parse(value) === undefined) return toUTF8(value);
    checkArgument(value !== undefined, "undefined is not a value; use null");
    try {
        return toUTF8(JSON.stringify(value, forJSON));
    } catch (error) {
        throw new MeshError("bad-argument", `a value must be JSON or a Uint8Array: ${messageOf(error)}`);
    }
}

/**
 * Any bytes are some value, so nothing that a peer writes makes a read fail.
 * @param {Uint8Array} bytes
 * @returns {Value}
 */
export function decodeValue(bytes) {
    if (hasBinaryPrefix(bytes)) return bytes.slice(BINARY_PREFIX.length);
    const text = fromValidUTF8(bytes);
    if (text === undefined) return bytes.slice();
    const parsed = parse(text);
    return parsed === undefined ? text : parsed;
}

/** @param {Uint8Array} bytes */
function hasBinaryPrefix(bytes) {
    return areEqual(bytes.subarray(0, BINARY_PREFIX.length), BINARY_PREFIX);
}

/** @param {string} text */
function parse(text) {
    // Most strings are not JSON, and an exception costs many times as much as this test.
    if (!LIKE_JSON.test(text)) return undefined;
    try {
        return JSON.parse(text);
    } catch {
        return undefined;
    }
}

/**
 * Rejects what `JSON.stringify` would silently change, and sorts keys, so that equal objects are one element of a set.
 * @this {any} The object or array that holds the value.
 * @param {string} key
 */
function forJSON(key) {
    // The second argument would be the result of `toJSON`, as for a Date or a Buffer.
    const value = this[key];
    if (typeof value === "number" && !Number.isFinite(value)) throw new Error(`found ${value}`);
    if (typeof value === "function" || typeof value === "symbol") throw new Error(`found a ${typeof value}`);
    if (value === undefined && Array.isArray(this)) throw new Error("found undefined in an array");
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    if (value instanceof Uint8Array) throw new Error("found a Uint8Array inside another value");
    // The plain objects of another frame have another prototype.
    const prototype = Object.getPrototypeOf(value);
    if (prototype && Object.getPrototypeOf(prototype)) throw new Error(`found a ${prototype.constructor?.name}`);
    return sorted(value);
}
