// Devices that count their ids can give one to two items. Both items stay, and the page is told.
import { field } from "./merge.js";
import { decodeValue } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * Returns an `id`, as JSON, that two elements of an array have in a merged value, and in none that a page has written.
 * @param {import("./resolver.js").Slot} slot
 */
export function repeatedID({ bytes, entries, values }) {
    if (!bytes || values.length === 0 || entries.some((entry) => entry.bytes === bytes)) return undefined;
    const written = new Set(entries.flatMap((entry) => repeatsIn(decodeValue(entry.bytes))));
    return repeatsIn(decodeValue(bytes)).find((id) => !written.has(id));
}

/** @type {(value: Value) => string[]} */
function repeatsIn(value) {
    if (!value || typeof value !== "object" || value instanceof Uint8Array) return [];
    const ids = Array.isArray(value) ? value.flatMap((element) => JSON.stringify(field(element, "id")) ?? []) : [];
    const seen = new Set();
    return [...ids.filter((id) => seen.has(id) || !seen.add(id)), ...Object.values(value).flatMap(repeatsIn)];
}
