// A default that may be a user's input is added to the value of its key, until a write to that key notes it as known.
// The writes of earlier versions note nothing, so an item that their user has removed would return with such a default.
// A tab that meets one of them therefore notes at once each default that adds nothing to the value. It also
// removes an edited default whose value such a version has removed.
import { stepsOf } from "./generations.js";
import { FLAG, hasRoomForRecords, isFlag, lineagesOf, rankOf, recordKey, WRITTEN } from "./guesses.js";
import { areEqual } from "./values.js";

/**
 * Returns the writes of these notes.
 * @param {import("./resolver.js").Resolver} resolver
 * @param {number} keyLimit
 * @returns {import("./stored-writes.js").Write[]}
 */
export function notesOfSpentDefaults({ slots, uncopied }, keyLimit) {
    /**
     * By the key of each default's note: whether none of its parts adds anything.
     * @type {Map<string, boolean>}
     */
    const areSpent = new Map();
    for (const [key, { plain, bytes, entries, values, inputs }] of uncopied) {
        const isUnchanged = plain && bytes && areEqual(plain.bytes, bytes) && rankOf(entries, bytes) === WRITTEN;
        for (const { stamp, isEdited } of values.filter((lineage) => inputs.includes(lineage.stamp))) {
            const whole = stepsOf(key).find((step) => slots.get(step.key)?.objects.includes(stamp))?.key ?? key;
            if (!hasRoomForRecords(whole, keyLimit)) continue;
            const note = recordKey("known", stamp, whole);
            areSpent.set(note, Boolean(isUnchanged) && !isEdited && areSpent.get(note) !== false);
        }
    }
    return [...areSpent].filter(([, isSpent]) => isSpent).map(([note]) => [note, FLAG]);
}

/**
 * Returns the deletions of the guessed objects whose edits were all overwritten by values that are now gone.
 * @param {import("./resolver.js").Resolver} resolver
 * @returns {import("./stored-writes.js").Write[]}
 */
export function removalsOfSpentEdits(resolver) {
    /** @param {import("./guesses.js").Lineage} lineage */
    const isSpent = ({ guess, edit }) => !edit || isFlag(edit.bytes) || (guess && areEqual(guess.bytes, edit.bytes));
    /** @param {string} key */
    function holdsNothing(key) {
        const below = resolver.entriesBelow(key);
        const edits = below.filter(({ kind }) => kind === "edit");
        const lineages = edits.flatMap((edit) => lineagesOf(below.filter((other) => other.key === edit.key)));
        return !below.some(({ kind }) => kind === "value") && lineages.every(isSpent);
    }
    /** @type {Set<string>} */
    const keys = new Set();
    for (const [key, { plain, values, entries }] of resolver.uncopied) {
        const [lineage, ...others] = values;
        const isKnown = entries.some(({ kind, stamp }) => kind === "known" && stamp === lineage.stamp);
        if (plain || others.length > 0 || !lineage.edit || !isSpent(lineage) || !isKnown) continue;
        const object = stepsOf(key).find((step) => resolver.slots.get(step.key)?.guessed && holdsNothing(step.key));
        if (object) keys.add(object.key);
    }
    return [...keys].map((key) => [key, null]);
}
