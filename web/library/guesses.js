// A guess is a value that a device has created because it saw none; see docs/reference/formats.md.
//
// Invariant: neither a guess nor an edit of it is stored under the key that it stands for, so it overwrites nothing.
// Each has records of its own, named by its stamp, and every node computes the same value from the same records.
// Only for native nodes is that value copied to the key; see copies.js.
import { DELETED, ID, isGeneration, MARK } from "./generations.js";
import { randomBytes } from "./keys.js";
import { isBlank, isPositional, isSame, merge, withInput } from "./merge.js";
import { areEqual, decodeValue, digestOf, encodeValue, fromUTF8, isPlainObject, toHex, toUTF8 } from "./values.js";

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
 * @property {"shown" | "lost"} [fate]
 * @property {boolean} [wasShown]
 * @property {Uint8Array} [intended] Of an intent: what was written, unless it is a deletion.
 * @property {boolean} [isMoved] Whether a claim has moved it into another generation.
 * @property {Entry} [claim] Of a removed entry: the claim that shows that its remover has not seen it.
 * @property {boolean} [isSample] Whether another device has made the same default.
 * @property {boolean} [isOverwrittenHere] Whether this page has replaced or removed it.
 */

/** @typedef {{ stamp: string, key: string, guess?: Entry, edit?: Entry, isEdited: boolean }} Lineage */

/** The value of a record that has no content. Earlier versions take it for a generation, and so hide it. */
export const FLAG = toUTF8("~g000000000000");
/** A stamp has the time, the digest of the guessed value, and a random part; these are the ends of the first two. */
const [TIME_END, DIGEST_END] = [9, 17];
const STAMP_LENGTH = 25;
/** Begins the stamp of a blank default, which therefore ranks after all others. */
export const BLANK = "z";
/** Ends the stamp of an object with one field, as `{ ...old, [id]: item }` makes it. */
export const SINGLE = "s";
/** The rank of a value that an application has written; more than a key ever has guesses. */
export const WRITTEN = 1e6;
const RECORD = new RegExp(`^(?:${MARK}|${DELETED})/~(guess|edit|claim|known|base|copy|intent)(\\w{25})/(.*)$`, "s");
const NOTE = new RegExp(`^${DELETED}/~(claim|known|base|copy|intent)\\w{25}/`);
const EMPTY_OBJECT = new RegExp(`^${DELETED}/(.*)/~guess(\\w{25})$`, "s");

/** Takes the place of a value in a write. */
export class Guess {
    /**
     * @param {Value} value `undefined` for an object whose fields have keys of their own.
     * @param {string} [stamp] That of the whole default; none for an empty object.
     * @param {Value} [edited] What the same write makes of it.
     */
    constructor(value, stamp, edited) {
        this.bytes = value === undefined ? FLAG : encodeValue(value);
        this.stamp = stamp;
        this.edited = edited === undefined ? undefined : encodeValue(edited);
    }
}

/** Takes the place of a value that the library writes by itself. */
export class Copy {
    /**
     * @param {Uint8Array} bytes
     * @param {number} rank The number of edits in it.
     * @param {boolean} hasGuesses Whether it includes the guesses of its key.
     */
    constructor(bytes, rank, hasGuesses = true) {
        this.bytes = bytes;
        this.hasGuesses = hasGuesses;
        this.stamp = stampOf(bytes);
        // It looks like a generation, so that earlier versions hide it.
        this.note = toUTF8(`~g${String(Math.min(rank, WRITTEN - 1)).padStart(12, "0")}`);
    }
}

/** @param {Uint8Array} bytes */
export function stampOf(bytes) {
    return digestOf(bytes).padEnd(STAMP_LENGTH, "0");
}

/**
 * Returns `WRITTEN`, unless the entries of a key say that this value is a copy. A mere default has the rank 0.
 * @type {(entries: Entry[], bytes: Uint8Array) => number}
 */
export function rankOf(entries, bytes) {
    const note = entries.find(({ kind, stamp }) => kind === "copy" && stamp.startsWith(digestOf(bytes)));
    return note ? Number(fromUTF8(note.bytes).slice(2)) : WRITTEN;
}

/**
 * Whether a record only says something about other keys, and so means nothing to native nodes and older tabs.
 * @param {string} stored
 */
export function isNote(stored) {
    return NOTE.test(stored);
}

/** @type {(key: string, limit: number) => boolean} */
export function hasRoomForRecords(key, limit) {
    return toUTF8(recordKey("guess", "", key)).length + STAMP_LENGTH <= limit;
}

/**
 * @param {Value} value
 * @param {string} [former] The stamp of a guess whose rank the new one takes over.
 */
export function newStamp(value, former) {
    const text = JSON.stringify(value, (_, part) => (part instanceof Uint8Array ? digestOf(part) : part));
    const time = Date.now().toString(36).padStart(TIME_END, "0");
    const rank = (isBlank(value) ? BLANK + time.slice(1) : time) + digestOf(toUTF8(text));
    const stamp = (former ?? rank).slice(0, DIGEST_END) + toHex(randomBytes(4));
    return isPlainObject(value) && Object.keys(value).length === 1 ? stamp.slice(0, -1) + SINGLE : stamp;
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

/** @type {(kind: string, stamp: string, key: string) => string} */
export function recordKey(kind, stamp, key) {
    return `${kind === "guess" || kind === "edit" ? MARK : DELETED}/~${kind}${stamp}/${key}`;
}

/**
 * Returns the key of an empty object's guess. Earlier versions remove the first form when they assign to `key`, which
 * is right only if they can show the object.
 * @type {(stamp: string, key: string, isFirstGeneration: boolean) => string}
 */
export function emptyObjectKey(stamp, key, isFirstGeneration) {
    return isFirstGeneration ? `${DELETED}/${key}/~guess${stamp}` : `${DELETED}/~guess${stamp}/${key}`;
}

/** @type {(stored: string) => Omit<Entry, "bytes">} */
export function parseKey(stored) {
    const [record, empty] = [RECORD.exec(stored), EMPTY_OBJECT.exec(stored)];
    if (record) return { stored, kind: record[1], stamp: record[2], key: record[3] };
    if (empty) return { stored, kind: "guess", stamp: empty[2], key: empty[1] };
    const plain = { stored, stamp: "" };
    if (stored.startsWith(`${DELETED}/`)) return { ...plain, kind: "deletion", key: stored.slice(DELETED.length + 1) };
    if (stored.endsWith(`/${ID}`)) return { ...plain, kind: "id", key: stored.slice(0, -ID.length - 1) };
    return { ...plain, kind: "value", key: stored };
}

/**
 * Whether a default is what `(count ?? 0) + 1` makes.
 * @param {Uint8Array} bytes
 */
export function isFirstIncrement(bytes) {
    return bytes.length === 1 && decodeValue(bytes) === 1;
}

/** @param {Uint8Array} bytes */
export function isFlag(bytes) {
    return bytes.length === FLAG.length && isGeneration(fromUTF8(bytes));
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
 * Returns the value of `top` with what the other lineages add, and notes their fates.
 * @param {Entry} top
 * @param {Lineage[]} lineages
 * @param {Lineage[]} leaders
 * @param {string[]} inputs The stamps of those whose default may be what a user has entered.
 * @param {boolean} isDefault Whether `top` is the copy of a default, which gives way to the first edit.
 */
export function combine(top, lineages, leaders, inputs, isDefault) {
    const valueOf = (/** @type {Entry | undefined} */ entry) => entry && decodeValue(entry.bytes);
    let { bytes } = top;
    const merged = isDefault || top.kind === "guess" ? [] : [top];
    for (const lineage of lineages) {
        const entry = lineage.edit ?? lineage.guess;
        if (!entry || entry === top) continue;
        const [edited, isLeader] = [valueOf(entry), leaders.includes(lineage)];
        // Beside a blank array, another default is like an edit of that.
        const origin = isLeader && Array.isArray(edited) ? [valueOf(leaders[0].guess)].find(isBlank) : undefined;
        const base = lineage.edit ? valueOf(lineage.guess) : origin;
        const isWhole = isLeader && (Array.isArray(origin) || !(Array.isArray(edited) && isPositional(edited)));
        let isLeftOut = false;
        if ((lineage.edit || !isWhole) && lineage.guess && inputs.includes(lineage.stamp) && !isMark(bytes)) {
            const defaults = lineages.filter((other) => other !== lineage).map(({ guess }) => valueOf(guess));
            const [guessed, former] = [valueOf(lineage.guess), decodeValue(bytes)];
            const lose = () => (isLeftOut = true);
            const value = isWhole
                ? merge(origin, guessed, former, lose)
                : withInput(guessed, former, defaults, lose);
            if (value !== former) bytes = encodeValue(value);
            entry.fate = isLeftOut ? "lost" : "shown";
            // An edit replaces a scalar, and says which places of a board matter.
            isLeftOut &&= Array.isArray(guessed) ? !isPositional(guessed) : isPlainObject(guessed);
        }
        if (lineage.edit ? isSame(base, edited) : !isWhole) continue;
        entry.fate = isMark(bytes) || (isLeftOut && !isBlank(edited)) ? "lost" : "shown";
        if (isMark(bytes)) continue;
        // Whoever takes over a default notes it as known, so an edit has nothing of one that is still an input.
        const others = lineages
            .filter((other) => other.edit && other !== lineage && !inputs.includes(other.stamp))
            .map(({ guess }) => valueOf(guess));
        const target = decodeValue(bytes);
        let isLost = false;
        /** @type {import("./merge.js").Lose} */
        const lose = (isOfTarget) => {
            if (isOfTarget) for (const earlier of merged) earlier.fate = "lost";
            else isLost = true;
        };
        bytes = encodeValue(merge(base, edited, target, lose, others));
        if (lineage.edit) merged.push(entry);
        if (isLost && isDefault) bytes = encodeValue(merge(base, target, edited, () => {}, others));
        else if (isLost) entry.fate = "lost";
        isDefault = false;
    }
    return bytes;
}
