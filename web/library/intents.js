// Two losses leave no losing value behind: a write beats the deletion of its key, and two changes that should add up are
// equal. A page that listens for conflicts therefore notes these intents, each under its own stamp.
//
// Invariant: a write removes the notes of its key that it has seen, so those that remain are concurrent with it. In
// shared state that could remove a peer's next note of a change, so those stay, and the next one has a higher count.
import { FLAG } from "./guesses.js";
import { addsUp } from "./merge.js";
import { areEqual, decodeValue, digestOf, fromUTF8, toUTF8 } from "./values.js";

/** @typedef {import("./guesses.js").Entry} Entry */

/** The note of a change looks like a generation. Half of its digits are its count, and half a digest of the value. */
const DIGITS = 6;

/** @param {Entry[]} entries */
const intentsAmong = (entries) => entries.filter(({ kind }) => kind === "intent");
/** @param {Entry} intent */
const countOf = ({ bytes }) => parseInt(fromUTF8(bytes).slice(2, 2 + DIGITS), 16);
/** @param {Entry[]} intents */
const lastCount = (intents) => Math.max(0, ...intents.map(countOf));

/** @type {(bytes: Uint8Array, count: number) => Uint8Array} */
function noteOf(bytes, count) {
    return toUTF8(`~g${count.toString(16).padStart(DIGITS, "0").slice(-DIGITS)}${digestOf(bytes).slice(-DIGITS)}`);
}

/**
 * Returns the notes that a write removes, and its own if it needs one.
 * @param {import("./resolver.js").Slot} slot
 * @param {Uint8Array | null} bytes
 * @param {boolean} [isCausal]
 */
export function intentsAfter({ entries, bytes: former }, bytes, isCausal) {
    const intents = intentsAmong(entries);
    const ended = intents.filter((intent) => isCausal || !bytes || countOf(intent) === 0);
    if (!former || !bytes) return { ended, note: former && FLAG };
    const count = isCausal ? 1 : lastCount(intents) + 1;
    return { ended, note: addsUp(decodeValue(former), decodeValue(bytes)) ? noteOf(bytes, count) : undefined };
}

/**
 * Notes the fates of the intents among a key's entries.
 * @param {Entry[]} entries
 * @param {Entry | undefined} top The write that counts.
 */
export function judgeIntents(entries, top) {
    const intents = intentsAmong(entries);
    for (const intent of intents) {
        /** @param {Entry} entry */
        const isNoted = ({ kind, bytes }) =>
            ["value", "edit"].includes(kind) && areEqual(noteOf(bytes, lastCount(intents)), intent.bytes);
        const isRepeated = intents.some(({ stamp, bytes }) => stamp < intent.stamp && areEqual(bytes, intent.bytes));
        intent.intended = isRepeated ? entries.find(isNoted)?.bytes : undefined;
        const isLost = countOf(intent) === 0 ? top && top.kind !== "guess" : intent.intended;
        intent.fate = isLost ? "lost" : "shown";
    }
}
