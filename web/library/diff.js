/**
 * Returns the one splice that replaces the range between the common prefix and the common suffix.
 * @template {string | string[]} Sequence
 * @param {Sequence} before
 * @param {Sequence} after
 * @param {number} [caret] Where the change ends in `after`. It tells which of two equal letters is new.
 * @returns {{ index: number, removed: number, inserted: Sequence }}
 */
export function differingRange(before, after, caret) {
    const shorter = Math.min(before.length, after.length);
    const prefixLimit =
        caret === undefined ? shorter : Math.min(shorter, caret - Math.max(0, after.length - before.length));
    let [prefix, suffix] = [0, 0];
    while (prefix < prefixLimit && before[prefix] === after[prefix]) prefix += 1;
    if (splitsCharacter(before, prefix) || splitsCharacter(after, prefix)) prefix -= 1;
    while (suffix < shorter - prefix && before[before.length - 1 - suffix] === after[after.length - 1 - suffix])
        suffix += 1;
    if (splitsCharacter(before, before.length - suffix)) suffix -= 1;
    const inserted = /** @type {Sequence} */ (after.slice(prefix, after.length - suffix));
    return { index: prefix, removed: before.length - prefix - suffix, inserted };
}

/**
 * Whether an index is between the two halves of a surrogate pair.
 * @param {string | unknown[]} sequence
 * @param {number} index
 */
export function splitsCharacter(sequence, index) {
    return typeof sequence === "string" && (sequence.codePointAt(index - 1) ?? 0) > 0xffff;
}
