// The records in which the libraries up to 7099032f stored a guess, a value that a device had created because it saw
// none, and its edits; see docs/reference/formats.md. They are only read and deleted.
import { DELETED } from "./layout.js";
import { ID, isGeneration, MARK } from "./legacy-keys.js";
import { isBlank, isPositional, merge, withInput } from "./legacy-merge.js";
import { areEqual, decodeValue, digestOf, encodeValue, fromUTF8, isSame } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * A stored key, and what it says about `key`.
 * @typedef {object} Entry
 * @property {string} stored
 * @property {string} key
 * @property {string} kind `value`, `id`, `deletion`, `guess`, `edit`, `claim`, `known`, `base`, `copy` or
 *     `intent`.
 * @property {string} stamp Empty for the first three kinds.
 * @property {Uint8Array} bytes
 */

/** @typedef {{ stamp: string, key: string, guess?: Entry, edit?: Entry, isEdited: boolean }} Lineage */

/** A stamp has the time, the digest of the guessed value, and a random part; these are the ends of the first two. */
const [TIME_END, DIGEST_END] = [9, 17];
/** Begins the stamp of a blank default, which therefore ranks after all others. */
const BLANK = "z";
/** Ends the stamp of an object with one field, as `{ ...old, [id]: item }` makes it. */
export const SINGLE = "s";
const RECORD = new RegExp(`^(?:${MARK}|${DELETED})/~(guess|edit|claim|known|base|copy|intent)(\\w{25})/(.*)$`, "s");
const NOTE = new RegExp(`^${DELETED}/~(claim|known|base|copy|intent)\\w{25}/`);
const EMPTY_OBJECT = new RegExp(`^${DELETED}/(.*)/~guess(\\w{25})$`, "s");

/**
 * Whether the entries of a key say that this value is a mere default, which was copied there for native nodes.
 * @type {(entries: Entry[], bytes: Uint8Array) => boolean}
 */
export function isCopiedDefault(entries, bytes) {
    const note = entries.find(({ kind, stamp }) => kind === "copy" && stamp.startsWith(digestOf(bytes)));
    return note !== undefined && Number(fromUTF8(note.bytes).slice(2)) === 0;
}

/**
 * Whether a record only says something about other keys.
 * @param {string} stored
 */
export function isNote(stored) {
    return NOTE.test(stored);
}

/**
 * Whether a default may be what a user has entered, and is not yet part of another value.
 * @type {(stamp: string, entries: Entry[]) => boolean}
 */
export function mayBeInput(stamp, entries) {
    /** @param {Entry} other */
    const isTwin = (other) => areSameDefault(other.stamp, stamp) && (other.stamp !== stamp || other.kind === "known");
    return !stamp.startsWith(BLANK) && !entries.some(isTwin);
}

/** @type {(first: string, second: string) => boolean} */
export function areSameDefault(first, second) {
    return first.slice(TIME_END, DIGEST_END) === second.slice(TIME_END, DIGEST_END);
}

/** @type {(stored: string) => Omit<Entry, "bytes">} */
export function parseRecord(stored) {
    const [record, empty] = [RECORD.exec(stored), EMPTY_OBJECT.exec(stored)];
    if (record) return { stored, kind: record[1], stamp: record[2], key: record[3] };
    if (empty) return { stored, kind: "guess", stamp: empty[2], key: empty[1] };
    const plain = { stored, stamp: "" };
    if (stored.startsWith(`${DELETED}/`)) return { ...plain, kind: "deletion", key: stored.slice(DELETED.length + 1) };
    if (stored.endsWith(`/${ID}`)) return { ...plain, kind: "id", key: stored.slice(0, -ID.length - 1) };
    return { ...plain, kind: "value", key: stored };
}

/**
 * Whether this is the value of a record that has no content.
 * @param {Uint8Array} bytes
 */
export function isFlag(bytes) {
    return bytes.length === "~g000000000000".length && isGeneration(fromUTF8(bytes));
}

/**
 * Whether this is the value of an assigned object's own key.
 * @param {Uint8Array} bytes
 */
export function isMark(bytes) {
    return bytes[2] === MARK.charCodeAt(0) && isGeneration(decodeValue(bytes)?.[MARK]);
}

/**
 * Returns each guess with its edit, oldest first. Of one that was copied, only the changes since then count.
 * @param {Entry[]} entries
 */
export function lineagesOf(entries) {
    /** @type {Map<string, Lineage>} */
    const lineages = new Map();
    for (const entry of entries) {
        const { kind, stamp, key, stored } = entry;
        if (kind !== "guess" && kind !== "edit") continue;
        /** @type {Lineage} */
        const lineage = lineages.get(stamp) ?? { stamp, key, isEdited: false };
        lineage[kind] = entry;
        // An empty object has no content to give up, so it needs no record of its edits.
        lineage.isEdited ||= kind === "edit" || stored.startsWith(DELETED);
        lineages.set(stamp, lineage);
    }
    for (const base of entries) {
        const lineage = base.kind === "base" && lineages.get(base.stamp);
        if (!lineage) continue;
        lineage.guess ??= base;
        if (areEqual(base.bytes, (lineage.edit ?? lineage.guess).bytes)) lineages.delete(base.stamp);
    }
    return [...lineages.values()].sort((first, second) => (first.stamp < second.stamp ? -1 : 1));
}

/**
 * Returns those whose default counts: the oldest edited one, and the oldest of all unless it has the same default.
 * @param {Lineage[]} lineages
 */
export function leadersOf(lineages) {
    const [oldest] = lineages;
    const [edited] = lineages
        .filter(({ isEdited }) => isEdited)
        .sort((first, second) => (first.stamp.slice(1) < second.stamp.slice(1) ? -1 : 1));
    if (!edited) return lineages.slice(0, 1);
    return areSameDefault(edited.stamp, oldest.stamp) ? [edited] : [edited, oldest];
}

/**
 * Returns the value of `top` with what the other lineages add.
 * @param {Entry} top
 * @param {Lineage[]} lineages
 * @param {Lineage[]} leaders
 * @param {string[]} inputs The stamps of those whose default may be what a user has entered.
 * @param {boolean} isDefault Whether `top` is the copy of a default, which gives way to the first edit.
 */
export function combine(top, lineages, leaders, inputs, isDefault) {
    const valueOf = (/** @type {Entry | undefined} */ entry) => entry && decodeValue(entry.bytes);
    let { bytes } = top;
    for (const lineage of lineages) {
        const entry = lineage.edit ?? lineage.guess;
        if (!entry || entry === top) continue;
        const [edited, isLeader] = [valueOf(entry), leaders.includes(lineage)];
        // Beside a blank array, another default is like an edit of that.
        const origin = isLeader && Array.isArray(edited) ? [valueOf(leaders[0].guess)].find(isBlank) : undefined;
        const base = lineage.edit ? valueOf(lineage.guess) : origin;
        const isWhole = isLeader && (Array.isArray(origin) || !(Array.isArray(edited) && isPositional(edited)));
        if ((lineage.edit || !isWhole) && lineage.guess && inputs.includes(lineage.stamp) && !isMark(bytes)) {
            const defaults = lineages.filter((other) => other !== lineage).map(({ guess }) => valueOf(guess));
            const [guessed, former] = [valueOf(lineage.guess), decodeValue(bytes)];
            const value = isWhole ? merge(origin, guessed, former, () => {}) : withInput(guessed, former, defaults);
            if (value !== former) bytes = encodeValue(value);
        }
        if (isMark(bytes) || (lineage.edit ? isSame(base, edited) : !isWhole)) continue;
        // Whoever takes over a default notes it as known, so an edit has nothing of one that is still an input.
        const others = lineages
            .filter((other) => other.edit && other !== lineage && !inputs.includes(other.stamp))
            .map(({ guess }) => valueOf(guess));
        const target = decodeValue(bytes);
        let isLost = false;
        bytes = encodeValue(merge(base, edited, target, (isOfTarget) => (isLost ||= !isOfTarget), others));
        if (isLost && isDefault) bytes = encodeValue(merge(base, target, edited, () => {}, others));
        isDefault = false;
    }
    return bytes;
}
