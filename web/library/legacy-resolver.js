// Turns the records of the libraries up to 7099032f into one value for each key, as those showed it.
//
// A guessed object stands for whichever object its key turns out to have. Each field that was written into it has a
// claim, by which it moves into that object's generation.
import {
    areSameDefault,
    combine,
    isCopiedDefault,
    isFlag,
    isMark,
    leadersOf,
    lineagesOf,
    mayBeInput,
    parseRecord,
    SINGLE,
} from "./legacy-guesses.js";
import { generationOf, ID, isGeneration, objectValue, stepsOf } from "./legacy-keys.js";
import { decodeValue, isPlainObject, isSame } from "./values.js";

/** @typedef {import("./legacy-guesses.js").Entry} Entry */
/** @typedef {import("./legacy-guesses.js").Lineage} Lineage */

/**
 * All that is known of one key.
 * @typedef {object} Slot
 * @property {Entry[]} entries
 * @property {Uint8Array} [bytes] What they amount to.
 * @property {Entry} [plain] The value that is no guess.
 * @property {Lineage[]} values The guesses of a value that count.
 * @property {Lineage[]} leaders Those of `values`, or else of the guessed objects, whose default counts.
 * @property {string[]} objects The stamps of all guessed objects.
 * @property {string[]} inputs The stamps of the guesses that are kept, because a user may have entered them.
 * @property {boolean} isRevived Whether an earlier version has reopened the first generation of a cleared guess.
 * @property {string} [generation] That of its fields; `undefined` if it can have none.
 */

/** A generation that no object has. */
const ENDED = "~g000000000000";

/**
 * Returns the slots, and the values as they would be stored without guesses.
 * @param {Map<string, Uint8Array>} stored
 */
export function resolve(stored) {
    /**
     * The entries whose keys differ only in their generations, by their names.
     * @type {Map<string, Entry[]>}
     */
    const places = new Map();
    for (const [key, bytes] of stored) {
        const entry = { ...parseRecord(key), bytes };
        if (!places.get(pathOf(entry.key))?.push(entry)) places.set(pathOf(entry.key), [entry]);
    }
    /** @type {[Map<string, Slot>, Map<string, Uint8Array>]} */
    const [slots, results] = [new Map(), new Map()];
    // An object sorts before its fields.
    for (const path of [...places.keys()].sort()) {
        /** @type {Map<string, { entries: Entry[], parent?: Slot }>} */
        const groups = new Map();
        for (const entry of places.get(path) ?? []) {
            const { key, parent } = route(entry, places, slots);
            if (entry.kind === "deletion") results.set(entry.stored, entry.bytes);
            if (!groups.get(key)?.entries.push(entry)) groups.set(key, { entries: [entry], parent });
        }
        for (const [key, { entries, parent }] of groups) slots.set(key, resolveSlot(key, entries, parent, results));
    }
    return { slots, results };
}

/**
 * Returns a key without its generations.
 * @param {string} key
 */
export function pathOf(key) {
    return stepsOf(key)
        .map(({ name }) => name)
        .join("/");
}

/**
 * Returns the key that an entry stands for, and its object.
 * @type {(entry: Entry, places: Map<string, Entry[]>, slots: Map<string, Slot>) => { key: string, parent?: Slot }}
 */
function route({ key: origin, stamp }, places, slots) {
    const [first, ...steps] = stepsOf(origin);
    let [key, path, isRevived] = [first.name, first.name, false];
    let parent;
    for (const step of steps) {
        path += `/${step.name}`;
        parent = slots.get(key);
        const [current, objects] = parent ? [parent.generation, parent.objects] : ["", []];
        /** @param {Entry} other */
        const claims = (other) => other.kind === "claim" && other.key === step.key && objects.includes(other.stamp);
        let { generation } = step;
        const entries = places.get(path) ?? [];
        if (generation !== current && (objects.includes(stamp) || entries.some(claims)))
            generation = current ?? generation;
        // What was cleared stays cleared, so a late write to one of its objects does not make a new one.
        if (isRevived && current === "" && !parent?.plain && !parent?.leaders.length) generation = ENDED;
        // The fields of a guessed object end with it, although no key may mark its deletion any more.
        /** @type {(others: Entry[], kind: string) => boolean} */
        const names = (others, kind) => others.some((other) => other.kind === kind && other.stamp === stamp);
        const isGone = !parent?.bytes && !objects.includes(stamp);
        if (isGone && (names(parent?.entries ?? [], "known") || names(entries, "claim"))) generation = ENDED;
        isRevived ||= parent?.isRevived ?? false;
        key += `/${generation && `${generation}/`}${step.name}`;
    }
    return { key, parent };
}

/** @type {(key: string, entries: Entry[], parent: Slot | undefined, results: Map<string, Uint8Array>) => Slot} */
function resolveSlot(key, entries, parent, results) {
    /** @type {(kind: string, origin?: string) => Entry | undefined} */
    const find = (kind, origin = key) => entries.find((entry) => entry.kind === kind && entry.key === origin);
    const origins = entries.filter(({ kind }) => kind === "value").map((entry) => entry.key);
    const stored = find("value") ?? find("value", origins.sort()[0]);
    const [id, deletion] = [find("id") ?? find("id", stored?.key), find("deletion")];
    const isDefault = stored !== undefined && isCopiedDefault(entries, stored.bytes);

    const all = lineagesOf(entries);
    const objects = all.filter(({ guess }) => guess && isFlag(guess.bytes));
    const plain = isDefault && objects.length > 0 && isNull(stored) ? undefined : stored;
    const isInput = (/** @type {Lineage} */ lineage, { stamp } = lineage) =>
        (parent?.objects.includes(stamp)
            ? parent.inputs.includes(stamp)
            : stamp.endsWith(SINGLE) || !objects.includes(lineage)) && mayBeInput(stamp, entries);
    const inputs = all.filter((lineage) => isInput(lineage)).map(({ stamp }) => stamp);
    // A part of a default counts only with the whole, unless it was edited.
    const counts = (/** @type {Lineage} */ { stamp, isEdited }) =>
        isEdited ||
        inputs.includes(stamp) ||
        !parent?.objects.includes(stamp) ||
        parent.leaders.some((leader) => leader.stamp === stamp);
    /** @param {Lineage} lineage */
    const yieldsToObject = ({ stamp, guess, edit }) =>
        !edit && objects.some((object) => counts(object) && (object.isEdited || object.stamp < stamp || isNull(guess)));
    const values = all
        .filter((lineage) => counts(lineage) && !yieldsToObject(lineage))
        .filter(({ guess, edit }) => !isFlag((edit ?? guess)?.bytes ?? new Uint8Array()));
    // Earlier versions store `{}` when they write into a guessed object, which does not make it another.
    const isOpened = objects.length > 0 && plain && !id && isSame(decodeValue(plain.bytes), {});
    const candidates = objects.filter((lineage) => counts(lineage) && (!plain || (isOpened && lineage.key === key)));
    const isKnown = (/** @type {Lineage} */ { stamp }) =>
        entries.some((entry) => entry.kind === "known" && areSameDefault(entry.stamp, stamp));
    const leaders = leadersOf(!plain && values.length > 0 ? values : candidates).filter(
        (leader, index) => index === 0 || !isKnown(leader),
    );
    const top = plain ?? leaders[0]?.edit ?? leaders[0]?.guess;
    const guessed = plain || values.length > 0 ? undefined : top?.stamp;

    const [repeated, next] = [id, deletion].map((entry) => entry && decodeValue(entry.bytes));
    const first = [repeated, next].find(isGeneration);
    const bytes = guessed ? objectValue(first) : top && combine(top, values, leaders, inputs, isDefault);
    if (bytes) results.set(key, bytes);
    if (id) results.set(`${key}/${ID}`, id.bytes);
    const own = bytes && (id || deletion || isMark(bytes)) ? decodeValue(bytes) : undefined;
    const generation = generationOf(own, repeated) || (deletion && !isPlainObject(own) ? undefined : "");
    const [stamps, isRevived] = [objects.map(({ stamp }) => stamp), Boolean(isOpened && deletion)];
    return { entries, bytes, plain, values, leaders, objects: stamps, inputs, generation, isRevived };
}

/** @param {Entry | undefined} entry */
function isNull(entry) {
    return entry?.bytes.length === "null".length && decodeValue(entry.bytes) === null;
}
