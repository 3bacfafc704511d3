// The difference of two texts: by lines, within the changed ones by words, and within those by characters.
// Source: Myers, "An O(ND) Difference Algorithm and Its Variations", Algorithmica 1, 1986.
import { differingRange } from "./diff.js";

/** @typedef {import("./operations.js").Splice} Splice */

/** Blanks are no lines or words, because matching them would pull others out of place. Ideographs count as words. */
const TOKENS = [/\S.*/gu, /(?:(?!\p{Ideographic})[\p{L}\p{N}\p{M}])+|\S/gu, /./gsu];
/** A word has the marks within a number, as in `1,250.50`. Of a longer one, only this many letters go with a change. */
const [WORD, WORD_LIMIT] = [String.raw`(?:(?!\p{Ideographic})[\p{L}\p{N}\p{M}]|(?<=\d)[.,:]|[.,:](?=\d))+`, 40];
const [WORD_START, WORD_END] = [new RegExp(`^${WORD}`, "u"), new RegExp(`${WORD}$`, "u")];
/** Fewer equal letters in a row than this are taken for chance, so that a replaced word is replaced whole. */
const SHORTEST_RUN = 3;
/** After this many differences the search continues from its best path, which bounds its memory to 4 MB. */
const DEPTH = 1000;
/** The steps of one comparison, which take about a second, and the steps that cutting a text takes for a character. */
const [STEPS, STEPS_TO_CUT] = [60_000_000, 10];
/** Each splice copies the text. Beyond this many copied characters, the closest splices are joined. */
const COPIES = 200_000_000;

/**
 * Returns the splices that make `after` of `before`, in ascending order.
 * @param {string} before
 * @param {string} after
 * @param {number} [caret] Where the change ends in `after`.
 */
export function textDifference(before, after, caret) {
    const whole = differingRange(before, after, caret);
    if (caret !== undefined && !(whole.removed && whole.inserted)) return [whole];
    /** @type {Splice[]} */
    const splices = [];
    const budget = { steps: STEPS };

    /** @type {(old: string, text: string, offset: number, level: number) => void} */
    function compare(old, text, offset, level) {
        if (old === text) return;
        const cost = level > 0 ? STEPS_TO_CUT * (old.length + text.length) : 0;
        if (!old || !text || level === TOKENS.length || cost > budget.steps) {
            const splice = differingRange(old, text);
            return void splices.push({ ...splice, index: offset + splice.index });
        }
        budget.steps -= cost;
        let [oldEnd, end] = [0, 0];
        for (const [oldStart, start, length] of commonRuns(old, text, TOKENS[level], budget)) {
            const isShort = level === TOKENS.length - 1 && length < SHORTEST_RUN;
            if (isShort && !text.slice(start, start + length).includes("\n")) continue;
            compare(old.slice(oldEnd, oldStart), text.slice(end, start), offset + end, level + 1);
            [oldEnd, end] = [oldStart + length, start + length];
        }
        compare(old.slice(oldEnd), text.slice(end), offset + end, level + 1);
    }

    compare(before, after, 0, 0);
    return joinClosest(splices, after, Math.ceil(COPIES / Math.max(before.length, after.length)));
}

/**
 * Like `textDifference`, but a word that has changed is replaced whole, so that two changes of it do not blend.
 * @param {string} before
 * @param {string} after
 * @param {number} [caret]
 */
export function wordDifference(before, after, caret) {
    const splices = textDifference(before, after, caret);
    const [first] = splices;
    // A key was pressed.
    if (caret !== undefined && splices.length === 1 && !(first.removed && first.inserted)) return splices;
    /** @type {Splice[]} */
    const widened = [];
    let growth = 0;
    for (const [number, { index, removed, inserted }] of splices.entries()) {
        const [last, end] = [widened.at(-1), index + inserted.length];
        const lastEnd = last ? last.index + last.inserted.length : 0;
        const [old, limit] = [
            before.slice(index - growth, index - growth + removed),
            splices[number + 1]?.index ?? Infinity,
        ];
        let left = WORD_END.exec(after.slice(Math.max(lastEnd, index - WORD_LIMIT), index))?.[0] ?? "";
        let right = WORD_START.exec(after.slice(end, Math.min(limit, end + WORD_LIMIT)))?.[0] ?? "";
        const sides = [old, inserted].map((part) => [(part + right).slice(0, 2), (left + part).slice(-2)]);
        if (!sides.some(([start]) => WORD_START.test(start))) left = "";
        if (!sides.some(([, finish]) => WORD_END.test(finish))) right = "";
        const splice = {
            index: index - left.length,
            removed: left.length + removed + right.length,
            inserted: left + inserted + right,
        };
        if (last && splice.index === lastEnd)
            Object.assign(last, { removed: last.removed + splice.removed, inserted: last.inserted + splice.inserted });
        else widened.push(splice);
        growth += inserted.length - removed;
    }
    return widened;
}

/**
 * Returns the splices that make one list of another, whose elements are equal if their keys are.
 * @template Element
 * @param {Element[]} before
 * @param {Element[]} after
 * @param {(element: Element) => string} keyOf
 */
export function listDifference(before, after, keyOf) {
    /** @type {Splice[]} */
    const splices = [];
    let [oldEnd, end] = [0, 0];
    /** @type {(x: number, y: number) => void} */
    function match(x, y) {
        if (x > oldEnd || y > end) splices.push({ index: end, removed: x - oldEnd, inserted: after.slice(end, y) });
        [oldEnd, end] = [x + 1, y + 1];
    }
    matchTokens(before.map(keyOf), after.map(keyOf), { steps: STEPS }, match);
    match(before.length, after.length);
    return splices;
}

/**
 * Returns the start in each text, and the length, of each run of common tokens.
 * @type {(old: string, text: string, pattern: RegExp, budget: { steps: number }) => number[][]}
 */
function commonRuns(old, text, pattern, budget) {
    const all = [old, text].map((whole) => whole.match(pattern) ?? []);
    // A token that only one side has cannot match, so new and deleted passages cost the search little.
    const [first, second] = [old, text].map((whole, side) => {
        const other = new Set(all[1 - side]);
        const [tokens, starts] = /** @type {[string[], number[]]} */ ([[], []]);
        let end = 0;
        for (const token of all[side]) {
            end = whole.indexOf(token, end) + token.length;
            if (!other.has(token)) continue;
            tokens.push(token);
            starts.push(end - token.length);
        }
        return { tokens, starts };
    });
    /** @type {number[][]} */
    const runs = [];
    matchTokens(first.tokens, second.tokens, budget, (x, y) => {
        const [oldStart, start, { length }, last] = [first.starts[x], second.starts[y], first.tokens[x], runs.at(-1)];
        if (last && last[0] + last[2] === oldStart && last[1] + last[2] === start) last[2] += length;
        else runs.push([oldStart, start, length]);
    });
    return runs;
}

/**
 * Calls `match` with the indices of each token of a longest common subsequence, in order.
 * @type {(first: string[], second: string[], budget: { steps: number }, match: (x: number, y: number) => void) => void}
 */
function matchTokens(first, second, budget, match) {
    for (let [left, top] = [0, 0]; left < first.length && top < second.length && budget.steps > 0; ) {
        /**
         * By the number of differences, and of deletions among them: the furthest index in `first`.
         * @type {number[][]}
         */
        const reach = [];
        /** @type {(depth: number, deletions: number) => boolean} */
        const isInsertion = (depth, deletions) =>
            deletions === 0 || reach[depth - 1][deletions - 1] < reach[depth - 1][deletions];
        /** @type {(depth: number, deletions: number) => number} */
        const startOf = (depth, deletions) => {
            if (depth === 0) return left;
            return isInsertion(depth, deletions) ? reach[depth - 1][deletions] : reach[depth - 1][deletions - 1] + 1;
        };
        let best = { x: left, y: top, depth: 0, deletions: 0 };
        for (let depth = 0; depth < DEPTH && best.x + best.y < first.length + second.length; depth++) {
            reach.push([]);
            for (let deletions = 0; deletions <= depth; deletions++, budget.steps--) {
                let x = startOf(depth, deletions);
                let y = x - left + top + depth - 2 * deletions;
                for (; x < first.length && first[x] === second[y]; x++, y++) budget.steps--;
                reach[depth].push(x);
                if (x <= first.length && y <= second.length && x + y > best.x + best.y)
                    best = { x, y, depth, deletions };
            }
        }
        const snakes = [];
        for (let { depth, deletions } = best; depth >= 0; depth--) {
            snakes.push([startOf(depth, deletions), reach[depth][deletions], top - left + depth - 2 * deletions]);
            if (!isInsertion(depth, deletions)) deletions--;
        }
        for (const [start, end, shift] of snakes.reverse()) for (let x = start; x < end; x++) match(x, x + shift);
        [left, top] = [best.x, best.y];
    }
}

/** @type {(splices: Splice[], after: string, limit: number) => Splice[]} */
function joinClosest(splices, after, limit) {
    if (splices.length <= limit) return splices;
    const gaps = splices.slice(1).map(({ index }, last) => index - splices[last].index - splices[last].inserted.length);
    const kept = new Set([...gaps.keys()].sort((first, second) => gaps[second] - gaps[first]).slice(0, limit));
    const joined = [splices[0]];
    for (const [number, splice] of splices.slice(1).entries()) {
        const last = joined[joined.length - 1];
        if (kept.has(number)) joined.push(splice);
        else {
            last.removed += gaps[number] + splice.removed;
            last.inserted = after.slice(last.index, splice.index + splice.inserted.length);
        }
    }
    return joined;
}
