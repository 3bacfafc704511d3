// The keys under which a map stores objects and arrays; see docs/reference/formats.md.
//
// A container's key holds a marker with its segment, such as `~{}` or `~[2]`. The segment is part of the keys of its
// children, so a write to a container that was deleted never shows in the next one. The core lists it as a conflict.
import { digestOf, fromUTF8, MARKER, toUTF8 } from "./values.js";

const SEGMENT = /\/(~\{\w*\}|~\[\w*\])\//;
const MARKED_SEGMENT = new RegExp(`^${MARKER}(~\\{\\w*\\}|~\\[\\w*\\])$`);
const NOTE = /^(.*)\/~(next|at|from|moved|initial)$/s;

/** The place of an item that does not show, because it is being removed or moved. */
export const HIDDEN = "-";

/** The stream in which a channel notes the deletions of nested CRDTs. */
export const DELETED = "~deleted";

/**
 * Returns the first key on the way to a stored one, each segment and name after it, and the kind of a note.
 * @param {string} key
 */
export function parseKey(key) {
    if (!key.includes("/~")) return { top: key, steps: [], note: undefined };
    const [, owner = key, note] = NOTE.exec(key) ?? [];
    const [top, ...parts] = owner.split(SEGMENT);
    const steps = parts.flatMap((segment, index) => (index % 2 ? [] : { segment, name: unescaped(parts[index + 1]) }));
    return { top, steps, note };
}

/**
 * Whether a key is one of the map's own, and neither a part of a container nor a note.
 * @param {string} key
 */
export function isTopKey(key) {
    return parseKey(key).top === key;
}

/** @type {(key: string, segment: string, name: string) => string} */
export function childKey(key, segment, name) {
    return `${key}/${segment}/${escaped(name)}`;
}

/** @type {(isArray: boolean, generation: string) => string} */
export function segmentFor(isArray, generation) {
    return isArray ? `~[${generation}]` : `~{${generation}}`;
}

/** @param {string | undefined} segment */
export function isArraySegment(segment) {
    return segment?.[1] === "[";
}

/** @param {string} segment */
export function markerOf(segment) {
    return toUTF8(MARKER + segment);
}

/**
 * Returns `undefined` unless the bytes are a marker.
 * @param {Uint8Array | undefined} bytes
 */
export function segmentIn(bytes) {
    return bytes?.[0] === MARKER.charCodeAt(0) ? MARKED_SEGMENT.exec(fromUTF8(bytes))?.[1] : undefined;
}

/**
 * Returns 16 hexadecimal digits that are the same on every device.
 * @param {string} text
 */
export function nameFor(text) {
    const bytes = toUTF8(text);
    return digestOf(bytes) + digestOf(bytes.reverse());
}

/**
 * Escapes the name of a field as a JSON Pointer does (RFC 6901).
 * @param {string} name
 */
export function escaped(name) {
    return name.replaceAll("~", "~0").replaceAll("/", "~1");
}

/** @param {string} name */
export function unescaped(name) {
    return name.replaceAll("~1", "/").replaceAll("~0", "~");
}
