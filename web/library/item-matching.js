// Which items of an array remain in a changed copy of it.
import { field, isSame, textOf } from "./values.js";
import { origins } from "./version.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./version.js").Version} Version */

/**
 * Returns for each value the index of the item that it is, if any. That is the same object, or else one with the same
 * `id`, or else an equal one, or else the one whose place it takes.
 * @type {(items: Version[], values: Value[]) => (number | undefined)[]}
 */
export function matchItems(items, values) {
    /** @type {(number | undefined)[]} */
    const matches = Array.from(values, () => undefined);
    const taken = new Set();
    const link = (/** @type {number} */ index, /** @type {number} */ item) => taken.add((matches[index] = item));
    const rest = () => [
        [...values.keys()].filter((index) => matches[index] === undefined),
        [...items.keys()].filter((item) => !taken.has(item)),
    ];
    /**
     * @param {(value: Value) => string | undefined} keyOfValue
     * @param {(item: Version) => string} [keyOfItem]
     */
    function linkBy(keyOfValue, keyOfItem) {
        const [indices, open] = rest();
        /** @type {Map<string | undefined, number[]>} */
        const candidates = new Map();
        for (const item of indices.length > 0 ? open.reverse() : []) {
            const key = keyOfItem ? keyOfItem(items[item]) : keyOfValue(items[item].content);
            if (key !== undefined && !candidates.get(key)?.push(item)) candidates.set(key, [item]);
        }
        for (const index of candidates.size > 0 ? indices : []) {
            const item = candidates.get(keyOfValue(values[index]))?.pop();
            if (item !== undefined) link(index, item);
        }
    }

    linkBy(
        (value) => origins.get(value),
        ({ key }) => key,
    );
    linkBy((value) => textOf(field(value, "id")));
    // Of equal items, as on a board, those that have stayed in their places remain.
    const [indices, open] = rest();
    const linkIfSame = (/** @type {number} */ number, other = number) =>
        isSame(values[indices[number]], items[open[other]].content) && link(indices[number], open[other]);
    const shorter = Math.min(indices.length, open.length);
    let prefix = 0;
    for (; prefix < shorter; prefix++) if (!linkIfSame(prefix) && indices.length !== open.length) break;
    for (let end = 1; end <= shorter - prefix && linkIfSame(indices.length - end, open.length - end); ) end++;
    linkBy(textOf);

    for (let [start, first] = [0, 0]; start < values.length; start++) {
        let [end, last] = [start, first];
        while (end < values.length && matches[end] === undefined) end++;
        while (end > start && last < items.length && !taken.has(last)) last++;
        for (let offset = 0; end - start === last - first && offset < end - start; offset++) {
            const [value, item] = [values[start + offset], items[first + offset]];
            const isOther = origins.get(value) || field(value, "id") !== field(item.content, "id");
            if (!isOther) link(start + offset, first + offset);
        }
        [start, first] = [end, (matches[end] ?? 0) + 1];
    }
    return matches;
}

/**
 * Returns the most items that are still in their order, and so need not move.
 * @param {(number | undefined)[]} matches
 */
export function unmovedItems(matches) {
    /** @type {{ item: number, before?: any }[]} */
    const ends = [];
    for (const item of matches) {
        if (item === undefined) continue;
        let [low, high] = [0, ends.length];
        while (low < high) {
            const middle = (low + high) >> 1;
            if (ends[middle].item < item) low = middle + 1;
            else high = middle;
        }
        ends[low] = { item, before: ends[low - 1] };
    }
    const unmoved = new Set();
    for (let end = ends.at(-1); end; end = end.before) unmoved.add(end.item);
    return unmoved;
}
