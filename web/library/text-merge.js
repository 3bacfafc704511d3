// The three-way merge of texts, which never makes a third word of two changes of one.
import { fromSplices, toSplices, transform } from "./operations.js";
import { wordDifference } from "./text-diff.js";

/** @typedef {import("./operations.js").Splice} Splice */

/**
 * Returns the splices that give `current` the changes of `base`. A replacement loses if its words have changed since.
 * @type {(base: string, changes: Splice[], current: string) => { splices: Splice[], lost: string[] }}
 */
export function mergeChanges(base, changes, current) {
    if (base === current) return { splices: changes, lost: [] };
    const arrived = toRanges(wordDifference(base, current));
    /** @type {string[]} */
    const lost = [];
    let next = 0;
    const kept = toRanges(changes).filter(({ start, end, inserted }) => {
        while (next < arrived.length && arrived[next].end < start) next++;
        let last = next;
        while (last < arrived.length && arrived[last].start <= end) last++;
        const near = arrived.slice(next, last);
        const rivals = near.filter((other) => Math.max(start, other.start) < Math.min(end, other.end));
        if (!inserted) for (const rival of rivals) keepBlank(base, rival, start, end, near);
        if (!inserted || rivals.length === 0) return true;
        if (!isRepeated(inserted, rivals[0].inserted)) lost.push(inserted);
        return false;
    });
    return { splices: toSplices(transform(fromRanges(kept), fromRanges(arrived), false)), lost };
}

/**
 * Whether two replacements of a word mean the same. Equal numbers may both be increments.
 * @type {(word: string, other: string) => boolean}
 */
export function isRepeated(word, other) {
    return word === other && !/\d/.test(word);
}

/** @typedef {{ start: number, end: number, inserted: string }} Range A change at its place in the text before. */

/**
 * Words that have arrived inside a deleted passage stay, and need one of its blanks.
 * @type {(base: string, range: Range, start: number, end: number, others: Range[]) => void}
 */
function keepBlank(base, range, start, end, others) {
    const isFree = (/** @type {number} */ at) =>
        at >= start && at < end && /\s/.test(base[at]) && !others.some((other) => other.start <= at && at < other.end);
    if (!range.inserted) return;
    if (isFree(range.end)) range.inserted += base[range.end++];
    else if (isFree(range.start - 1)) range.inserted = base[--range.start] + range.inserted;
}

/** @type {(splices: Splice[]) => Range[]} */
function toRanges(splices) {
    let growth = 0;
    return splices.map(({ index, removed, inserted }) => {
        const start = index - growth;
        growth += inserted.length - removed;
        return { start, end: start + removed, inserted };
    });
}

/** @param {Range[]} ranges */
function fromRanges(ranges) {
    let growth = 0;
    const splices = ranges.map(({ start, end, inserted }) => {
        const index = start + growth;
        growth += inserted.length - (end - start);
        return { index, removed: end - start, inserted };
    });
    return fromSplices(splices);
}
