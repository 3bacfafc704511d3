// Turns the writes to a map's keys into writes to the stored keys and records that `Resolver` reads.
import { DELETED, objectValue, stepsOf } from "./generations.js";
import {
    areSameDefault,
    BLANK,
    Copy,
    emptyObjectKey,
    FLAG,
    Guess,
    hasRoomForRecords,
    isMark,
    newStamp,
    parseKey,
    recordKey,
} from "./guesses.js";
import { intentsAfter } from "./intents.js";
import { areEqual, fromUTF8, toUTF8 } from "./values.js";

/** @typedef {import("./resolver.js").Slot} Slot */
/** @typedef {[key: string, value: Uint8Array | Guess | Copy | null]} Write */

/**
 * @param {import("./resolver.js").Resolver} resolver
 * @param {Write[]} writes An object precedes its fields, if it is guessed.
 * @param {Partial<import("./key-value.js").Backing>} backing
 * @param {boolean} isPlain Whether to store values under their own keys, where native nodes read them.
 * @param {string} [writer] The stamp of this node's intents, if it notes them.
 * @returns {import("./key-value.js").Assignment[]}
 */
export function storedWrites(resolver, writes, backing, isPlain, writer) {
    const { isCausal, keyLimit = Infinity, valueLimit = Infinity } = backing;
    /** @type {Map<string, Uint8Array | null>} */
    const result = new Map();
    const written = new Set(writes.map(([key]) => key));
    /**
     * The stamps of the guesses that these writes make, by key.
     * @type {Map<string, string>}
     */
    const stamps = new Map();

    /** @param {string} stored */
    function flag(stored) {
        if (!resolver.entries.has(stored)) result.set(stored, FLAG);
    }

    /**
     * Notes that a default is no input that remains to be kept, and that an equal one is a sample.
     * @type {(key: string, slot: Slot | undefined, stamp: string) => void}
     */
    function know(key, slot, stamp) {
        const isKnown = slot?.entries.some((entry) => entry.kind === "known" && areSameDefault(entry.stamp, stamp));
        if (!isKnown && !stamp.startsWith(BLANK) && hasRoomForRecords(key, keyLimit))
            flag(recordKey("known", stamp, key));
    }

    /**
     * Claims a key in each guessed object above it, and marks those as edited.
     * @type {(key: string, value: Write[1]) => void}
     */
    function claim(key, value) {
        const steps = stepsOf(key);
        for (const [index, step] of steps.slice(1).entries()) {
            const parent = steps[index].key;
            const slot = written.has(parent) ? undefined : resolver.slots.get(parent);
            if (slot ? slot.generation !== step.generation : written.has(parent) && !value) return;
            const stamp = stamps.get(parent) ?? slot?.guessed;
            if (!stamp || (value instanceof Guess && value.stamp === stamp)) continue;
            if (slot && !slot.leaders[0].isEdited) flag(recordKey("edit", stamp, slot.leaders[0].key));
            if ((value || !written.has(step.key)) && hasRoomForRecords(step.key, keyLimit))
                flag(recordKey("claim", stamp, step.key));
        }
    }

    /** @type {(key: string, slot: Slot | undefined, kinds: string[]) => void} */
    function remove(key, slot, kinds) {
        for (const { stored, kind } of slot?.entries ?? []) if (kinds.includes(kind)) result.set(stored, null);
        if (!slot?.objects.length || !kinds.includes("guess")) return;
        for (const { stored, stamp } of resolver.entriesBelow(key))
            if (slot.objects.includes(stamp)) result.set(stored, null);
    }

    /**
     * Notes that a guessed object was deleted, if fields of its own may still be edited elsewhere.
     * @type {(key: string, stamp: string) => void}
     */
    function endLineage(key, stamp) {
        if (resolver.entriesBelow(key).some((entry) => entry.stamp === stamp && entry.kind !== "claim"))
            result.set(recordKey("known", stamp, key), FLAG);
    }

    /** @type {(key: string, slot: Slot | undefined, guess: Guess) => void} */
    function create(key, slot, { bytes, stamp: given, edited }) {
        if (!hasRoomForRecords(key, keyLimit)) return overwrite(key, slot, edited ?? plainValue(key, bytes), true);
        if (given && (edited || (isPlain && bytes !== FLAG))) know(key, slot, given);
        if (isPlain && bytes !== FLAG) return copy(key, slot, new Copy(edited ?? bytes, edited ? 1 : 0));
        const stamp = given ?? newStamp({}, slot?.guessed);
        remove(key, slot, ["guess", "edit"]);
        stamps.set(key, stamp);
        const isFirstGeneration = !slot || (slot.generation === "" && !slot.guessed);
        if (!edited || bytes.length <= valueLimit)
            result.set(given ? recordKey("guess", stamp, key) : emptyObjectKey(stamp, key, isFirstGeneration), bytes);
        if (edited) result.set(recordKey("edit", stamp, key), edited);
    }

    /** @type {(key: string, guessed: Uint8Array) => Uint8Array} */
    function plainValue(key, guessed) {
        if (guessed !== FLAG) return guessed;
        const deletion = `${DELETED}/${key}`;
        const next = writes.find(([stored]) => stored === deletion)?.[1] ?? resolver.entries.get(deletion)?.bytes;
        return objectValue(next instanceof Uint8Array ? fromUTF8(next) : undefined);
    }

    /** @type {(key: string, slot: Slot | undefined, value: Copy) => void} */
    function copy(key, slot, { bytes, stamp, note, hasGuesses }) {
        const stored = slot?.plain?.key ?? key;
        if (!slot?.plain || !areEqual(slot.plain.bytes, bytes)) {
            remove(key, slot, ["copy"]);
            if (hasRoomForRecords(stored, keyLimit)) result.set(recordKey("copy", stamp, stored), note);
            result.set(stored, bytes);
        }
        if (slot && hasGuesses) retire(slot);
    }

    /**
     * Ends the guesses that the plain value includes, and keeps what is needed to merge a concurrent edit of them.
     * @param {Slot} slot
     */
    function retire(slot) {
        for (const { stamp, key, guess, edit } of slot.values) {
            know(key, slot, stamp);
            // In a channel, a first edit brings its guess back. In shared state, a later removal would win over it.
            const base = edit ?? (isCausal ? undefined : guess);
            if (base) result.set(recordKey("base", stamp, key), base.bytes);
            if (guess?.kind === "guess") result.set(guess.stored, null);
            if (edit && isCausal) result.set(edit.stored, null);
        }
    }

    /** @type {(key: string, slot: Slot | undefined, bytes: Uint8Array, replaces?: boolean) => void} */
    function overwrite(key, slot, bytes, replaces = false) {
        const isAnew = !slot || replaces || isMark(bytes) || slot.objects.length > 0;
        const leader = isAnew || isPlain ? undefined : slot.leaders[0];
        const stored = leader ? recordKey("edit", leader.stamp, leader.key) : (!isAnew && slot.plain?.key) || key;
        remove(key, slot, isAnew ? ["value", "copy", "guess", "edit"] : ["value", "copy"]);
        result.set(stored, bytes);
        if (isPlain && !isAnew) return retire(slot);
        for (const { stamp } of slot?.values ?? []) if (stamp !== leader?.stamp) know(key, slot, stamp);
        for (const stamp of slot?.objects ?? []) know(key, slot, stamp);
        for (const lineage of isAnew ? [] : slot.values) {
            const { guess, edit } = lineage;
            const base = recordKey("guess", lineage.stamp, lineage.key);
            // An unedited guess is removed. The first edit stores its guess again, in case that is happening elsewhere.
            if (!edit) result.set(base, lineage === leader && guess ? guess.bytes : null);
            // The new value has the edits of the other guesses, so only their later edits remain to be merged.
            else if (lineage !== leader && !(guess && areEqual(guess.bytes, edit.bytes))) result.set(base, edit.bytes);
        }
    }

    /** @type {(key: string, slot: Slot, bytes: Uint8Array | null, isGuess: boolean) => void} */
    function intend(key, slot, bytes, isGuess) {
        const { ended, note } = intentsAfter(slot, bytes, isCausal);
        for (const { stored } of ended) result.set(stored, null);
        // The deletion of an object wins over writes to its fields.
        const goesWithObject = stepsOf(key).some((step) => step.key !== key && written.has(step.key));
        if (!writer || !note || isGuess || goesWithObject) return;
        const record = recordKey("intent", writer, key);
        if (toUTF8(record).length <= keyLimit) result.set(record, note);
    }

    for (const [stored, value] of writes) {
        const { key, kind } = parseKey(stored);
        const slot = resolver.slots.get(key);
        if (kind === "value" && !(value instanceof Copy)) {
            claim(key, value);
            if (slot) intend(key, slot, value instanceof Guess ? value.bytes : value, value instanceof Guess);
        }
        if (value instanceof Copy) copy(key, slot, value);
        else if (value instanceof Guess) create(key, slot, value);
        else if (kind !== "value") {
            if (kind === "id") remove(key, slot, ["id"]);
            result.set(stored, value);
        } else if (value) overwrite(key, slot, value);
        else {
            remove(key, slot, ["value", "guess", "edit", "claim", "known", "copy"]);
            // Peers get these last, or the edits would count again meanwhile.
            remove(key, slot, ["base"]);
            if (isCausal || !slot?.leaders.length || slot.plain) result.set(key, null);
            // Earlier versions erase the key that marks a deletion when they replace an object above it.
            if (written.has(`${DELETED}/${key}`) && hasRoomForRecords(key, keyLimit))
                for (const stamp of slot?.objects ?? []) endLineage(key, stamp);
        }
    }
    return [...result];
}
