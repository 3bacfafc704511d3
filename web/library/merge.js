// The three-way merge of values that began as separate guesses.
import { areEqual, encodeValue, fromUTF8, isPlainObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/** @type {(first: Value, second: Value) => boolean} */
export function isSame(first, second) {
    if (!first || !second || typeof first !== "object" || typeof second !== "object") return first === second;
    if (first instanceof Uint8Array) return second instanceof Uint8Array && areEqual(first, second);
    const names = Object.keys(first);
    return (
        Array.isArray(first) === Array.isArray(second) &&
        names.length === Object.keys(second).length &&
        names.every((name) => isSame(first[name], field(second, name)))
    );
}

/** @type {(parent: Value, name: string) => Value} */
export function field(parent, name) {
    return (isPlainObject(parent) || Array.isArray(parent)) && Object.hasOwn(parent, name)
        ? /** @type {Value} */ (parent)[name]
        : undefined;
}

/**
 * Returns `target` with the changes that have made `edited` of `base`. Where both have changed, `target` stays.
 * @param {Value} base
 * @param {Value} edited
 * @param {Value} target
 * @param {() => void} lose Is called for each change that is left out.
 * @param {Value[]} others The bases of other guesses, whose elements both sides may have taken over.
 * @returns {Value}
 */
export function merge(base, edited, target, lose, others = []) {
    if (isSame(base, edited) || isSame(edited, target)) return target;
    if (target === undefined || isSame(base, target)) return edited;
    if (Array.isArray(edited) && Array.isArray(target))
        return mergeArrays(Array.isArray(base) ? base : [], edited, target, lose, others.filter(Array.isArray).flat());
    if (!isPlainObject(edited) || !isPlainObject(target)) {
        if (edited !== undefined) lose();
        return target;
    }
    const fields = Object.keys({ ...target, ...edited }).map((name) => {
        const [former, own, other, ...rest] = [base, edited, target, ...others].map((value) => field(value, name));
        return [name, merge(former, own, other, lose, rest)];
    });
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** @type {(base: Value[], edited: Value[], target: Value[], lose: () => void, others: Value[]) => Value[]} */
function mergeArrays(base, edited, target, lose, others) {
    const result = [...target];
    const [inEdited, inTarget] = [pair(base, edited), pair(base, target)];
    for (const [index, element] of base.entries()) {
        const place = inTarget[index] ?? result.length;
        result[place] = merge(element, edited[inEdited[index]], target[place], lose);
    }
    // The order is that of the target.
    if (inEdited.filter(Number.isInteger).some((place, index, all) => place < all[index - 1])) lose();
    const [kept, taken] = [new Set(inEdited), new Set(inTarget)];
    const added = edited.filter((_, index) => !kept.has(index));
    const [twins, origins] = [pair(added, target, taken), pair(added, others)];
    for (const [index, element] of added.entries()) {
        const [twin, origin] = [target[twins[index]], others[origins[index]]];
        if (twin !== undefined && origin !== undefined) result[twins[index]] = merge(origin, element, twin, lose);
        else if (!isSame(element, twin) || ["number", "boolean"].includes(typeof twin)) result.push(element);
    }
    return result.filter((element) => element !== undefined);
}

/**
 * Returns the index in `second` of each element of `first` that is there: an equal element, or else the only one with
 * its `id`, or without that with one of its strings.
 * @param {Value[]} first
 * @param {Value[]} second
 * @param {Iterable<number>} excluded Indices in `second`.
 */
function pair(first, second, excluded = []) {
    /** @type {number[]} */
    const places = [];
    const taken = new Set(excluded);
    for (const keysOf of [(/** @type {Value} */ element) => [fromUTF8(encodeValue(element))], traits]) {
        const candidates = indicesByKey(second, keysOf);
        for (const [key, indices] of indicesByKey(first, keysOf)) {
            const all = candidates.get(key) ?? [];
            if (keysOf === traits && indices.length * all.length !== 1) continue;
            const free = all.filter((place) => !taken.has(place));
            for (const [number, index] of indices.slice(0, free.length).entries())
                taken.add((places[index] ??= free[number]));
        }
    }
    return places;
}

/** @type {(element: Value) => string[]} */
function traits(element) {
    return Object.entries(isPlainObject(element) ? element : {})
        .filter(([name, value]) => ("id" in element ? name === "id" : value && typeof value === "string"))
        .map((entry) => JSON.stringify(entry));
}

/** @type {(elements: Value[], keysOf: (element: Value) => string[]) => Map<string, number[]>} */
function indicesByKey(elements, keysOf) {
    const indices = new Map();
    for (const [index, element] of elements.entries())
        for (const key of keysOf(element)) if (!indices.get(key)?.push(index)) indices.set(key, [index]);
    return indices;
}
