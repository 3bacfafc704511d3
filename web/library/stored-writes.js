// Turns the writes to a map's keys into writes to the stored keys and records that `Resolver` reads.
import { stepsOf } from "./generations.js";
import { emptyObjectKey, FLAG, Guess, isMark, newStamp, parseKey, recordKey } from "./guesses.js";
import { areEqual } from "./values.js";

/** @typedef {import("./resolver.js").Slot} Slot */
/** @typedef {[key: string, value: Uint8Array | Guess | null]} Write */

/**
 * @param {import("./resolver.js").Resolver} resolver
 * @param {Write[]} writes An object precedes its fields, if it is guessed.
 * @param {boolean} isCausal Whether the deletion of a key spares the values that this node has not seen.
 * @param {boolean} isPlain Whether to store values under their own keys, where native nodes read them.
 * @returns {import("./key-value.js").Assignment[]}
 */
export function storedWrites(resolver, writes, isCausal, isPlain) {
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
            if (value || !written.has(step.key)) flag(recordKey("claim", stamp, step.key));
        }
    }

    /** @type {(key: string, slot: Slot | undefined, kinds: string[]) => void} */
    function remove(key, slot, kinds) {
        for (const { stored, kind } of slot?.entries ?? []) if (kinds.includes(kind)) result.set(stored, null);
        if (!slot?.objects.length || !kinds.includes("guess")) return;
        for (const { stored, stamp } of resolver.entriesBelow(key))
            if (slot.objects.includes(stamp)) result.set(stored, null);
    }

    /** @type {(key: string, slot: Slot | undefined, guess: Guess) => void} */
    function create(key, slot, { bytes, stamp: given, edited }) {
        if (isPlain && bytes !== FLAG) return overwrite(key, slot, edited ?? bytes);
        const stamp = given ?? newStamp({}, slot?.guessed);
        remove(key, slot, ["guess", "edit"]);
        stamps.set(key, stamp);
        const isFirstGeneration = !slot || (slot.generation === "" && !slot.guessed);
        result.set(given ? recordKey("guess", stamp, key) : emptyObjectKey(stamp, key, isFirstGeneration), bytes);
        if (edited) result.set(recordKey("edit", stamp, key), edited);
    }

    /** @type {(key: string, slot: Slot | undefined, bytes: Uint8Array) => void} */
    function overwrite(key, slot, bytes) {
        const isAnew = !slot || isPlain || isMark(bytes) || slot.objects.length > 0;
        const leader = isAnew ? undefined : slot.leaders[0];
        const stored = leader ? recordKey("edit", leader.stamp, leader.key) : (!isAnew && slot.plain?.key) || key;
        remove(key, slot, isAnew ? ["value", "guess", "edit"] : ["value"]);
        result.set(stored, bytes);
        for (const lineage of isAnew ? [] : slot.values) {
            const { guess, edit } = lineage;
            const base = recordKey("guess", lineage.stamp, lineage.key);
            // An unedited guess is removed. The first edit stores its guess again, in case that is happening elsewhere.
            if (!edit) result.set(base, lineage === leader && guess ? guess.bytes : null);
            // The new value has the edits of the other guesses, so only their later edits remain to be merged.
            else if (lineage !== leader && !(guess && areEqual(guess.bytes, edit.bytes))) result.set(base, edit.bytes);
        }
    }

    for (const [stored, value] of writes) {
        const { key, kind } = parseKey(stored);
        const slot = resolver.slots.get(key);
        if (kind === "value") claim(key, value);
        if (value instanceof Guess) create(key, slot, value);
        else if (kind !== "value") {
            if (kind === "id") remove(key, slot, ["id"]);
            result.set(stored, value);
        } else if (value) overwrite(key, slot, value);
        else {
            remove(key, slot, ["value", "guess", "edit", "claim"]);
            if (isCausal || !slot?.leaders.length || slot.plain) result.set(key, null);
        }
    }
    return [...result];
}
