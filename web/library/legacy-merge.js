// The three-way merge by which the libraries up to 7099032f showed values that began as separate guesses.
import { addsUp, encodeValue, field, fromUTF8, isPlainObject, isSame } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * Is called for each change that is left out. Of the target, that can only be a removal.
 * @typedef {(isOfTarget?: boolean) => void} Lose
 */

/**
 * Returns `target` with the changes that have made `edited` of `base`. Where both have changed, `target` stays.
 * @param {Value} base
 * @param {Value} edited
 * @param {Value} target
 * @param {Lose} lose
 * @param {Value[]} others The bases of other guesses, whose elements both sides may have taken over.
 * @returns {Value}
 */
export function merge(base, edited, target, lose, others = []) {
    if (isSame(base, edited)) return target;
    if (isSame(base, target)) return edited;
    if (isSame(edited, target)) {
        if (addsUp(base, edited) && !others.some((other) => isSame(other, edited))) lose();
        return target;
    }
    if (target === undefined) {
        lose(true);
        return edited;
    }
    if (Array.isArray(edited) && Array.isArray(target)) {
        // A board that was filled and then taken as a base has lost its shape, unlike the other guesses.
        const isBoard = (/** @type {Value} */ other) => Array.isArray(other) && hasRepeats(other);
        const sides = [base, edited, target];
        const fits = (/** @type {Value[]} */ board) => sides.every((side) => side?.length === board.length);
        if (Array.isArray(base) && others.filter(isBoard).some(fits))
            return edited.map((element, index) => merge(base[index], element, target[index], lose));
        // A value without a base was made from nothing, so it is no edit of another guess's element.
        const areDistinct = base ? areStrangers : shareOnlyID;
        const mayBeOrigin = (/** @type {Value} */ other) => !edited.some((own) => areDistinct(own, other));
        const origins = others.filter(Array.isArray).flat().filter(mayBeOrigin);
        return mergeArrays(Array.isArray(base) ? base : [], edited, target, lose, origins);
    }
    if (!isPlainObject(edited) || !isPlainObject(target)) {
        lose();
        return target;
    }
    const fields = Object.keys({ ...target, ...edited }).map((name) => {
        const [former, own, other, ...rest] = [base, edited, target, ...others].map((value) => field(value, name));
        return [name, merge(former, own, other, lose, rest)];
    });
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** @type {(base: Value[], edited: Value[], target: Value[], lose: Lose, others: Value[]) => Value[]} */
function mergeArrays(base, edited, target, lose, others) {
    if (!keepPlaces(base, edited, target)) return mergeLists(base, edited, target, lose, others);
    const added = mergeLists([], edited.slice(base.length), target.slice(base.length), lose, others);
    return base.map((element, index) => merge(element, edited[index], target[index], lose)).concat(added);
}

/**
 * Whether only its place tells an element from the others, as on a board or in a tally.
 * @param {Value[]} elements
 */
export function isPositional(elements) {
    const hasName = (/** @type {Value} */ element) => (typeof element === "string" ? element : traits(element)[0]);
    return !elements.every(hasName) || hasRepeats(elements);
}

/** @param {Value[]} elements */
function hasRepeats(elements) {
    return new Set(elements.map((element) => JSON.stringify(element))).size < elements.length;
}

/**
 * Whether both sides have assigned to the places of an array, and not inserted, removed or reordered its elements.
 * @type {(base: Value[], ...sides: Value[][]) => boolean}
 */
function keepPlaces(base, ...sides) {
    if (sides.some(({ length }) => length < base.length)) return false;
    const isFixed = sides.every(({ length }) => length === base.length);
    const shifts = sides.map((side) => pair(base, side)).filter((places) => places.some((to, from) => to !== from));
    if (isPositional(base)) {
        const isReordered = shifts.some((places) => places.filter(Number.isInteger).length === base.length);
        return hasRepeats(base) || (isFixed ? !isReordered : shifts.length === 0);
    }
    return isFixed && shifts.length === 0 && base.every((old, index) => sides.some((side) => isSame(old, side[index])));
}

/**
 * Whether a value has nothing that a user could have entered.
 * @type {(value: Value) => boolean}
 */
export function isBlank(value) {
    return Array.isArray(value) || isPlainObject(value) ? Object.values(value).every(isBlank) : (value ?? "") === "";
}

/**
 * Returns `target` with what a default has beyond the `others`, if that is one item, as after `[...(old ?? []), item]`.
 * Several are more likely a page's samples or settings, and an item like one that is known would be doubled.
 * @type {(guessed: Value, target: Value, others: Value[]) => Value}
 */
export function withInput(guessed, target, others) {
    if (Array.isArray(guessed) && Array.isArray(target)) {
        const known = others.filter(Array.isArray).flat();
        const items = guessed.filter((item) => !known.some((other) => isSame(other, item)));
        const twins = pair(items, target);
        /** @type {(item: Value, twin: Value) => boolean} */
        const isPartOf = (item, twin) =>
            Object.keys(item).every((name) => isBlank(item[name]) || isSame(item[name], field(twin, name)));
        if (items.every((item, at) => at in twins && (!isPlainObject(item) || isPartOf(item, target[twins[at]]))))
            return target;
        // A sample may get a new id on each device.
        const isSample = known.some((other) => other?.id && isSame({ ...other, id: 0 }, { ...items[0], id: 0 }));
        const isOne = items.length === 1 && items[0] && (guessed.length === 1 || !isPositional(guessed));
        const isNew = twins.length === 0 || shareOnlyID(items[0], target[twins[0]]);
        if (isOne && !isSample && isNew) return [...target, ...items];
    } else if (isPlainObject(guessed) && isPlainObject(target)) {
        const names = Object.keys(guessed).filter((name) => !isSame(guessed[name], field(target, name)));
        const [name, ...rest] = names.filter((key) => !others.some((other) => isSame(guessed[key], field(other, key))));
        if (name === undefined) return target;
        const [own, old, ...inner] = [guessed, target, ...others].map((value) => field(value, name));
        if (rest.length === 0) return { ...target, [name]: old === undefined ? own : withInput(own, old, inner) };
    }
    return target;
}

/**
 * Whether two elements have one id and different texts, as the first items of devices that each count from 1.
 * @type {(first: Value, second: Value) => boolean}
 */
function shareOnlyID(first, second) {
    if (field(first, "id") === undefined || !isSame(first.id, field(second, "id"))) return false;
    return Object.entries(first).some(([name, own]) => isText(own) && isText(second[name]) && own !== second[name]);
}

/**
 * Whether two such elements have no text in common at all.
 * @type {(first: Value, second: Value) => boolean}
 */
function areStrangers(first, second) {
    return shareOnlyID(first, second) && !sharesText(first, second);
}

/** @type {(first: Value, second: Value) => boolean} */
function sharesText(first, second) {
    return Object.keys(first).some((name) => name !== "id" && isText(first[name]) && first[name] === second[name]);
}

/** @param {Value} value */
function isText(value) {
    return typeof value === "string" && value !== "";
}

/** @type {typeof mergeArrays} */
function mergeLists(base, edited, target, lose, others) {
    const result = [...target];
    const [inEdited, inTarget] = [pair(base, edited), pair(base, target)];
    for (const [index, element] of base.entries()) {
        const [own, other] = [edited[inEdited[index]], target[inTarget[index]]];
        // Each side may have moved it to another array.
        if (own === undefined && other === undefined && field(element, "id") !== undefined) lose();
        // A side may have removed the element and given its id to a new one, which must not get the other's changes.
        const mayBeNew = areStrangers(own, other) && [own, other].some((side) => areStrangers(element, side));
        if (mayBeNew && !isSame(element, own) && !isSame(element, other)) {
            delete inEdited[index];
            if (!areStrangers(element, own) || !areStrangers(element, other)) lose(areStrangers(element, other));
        } else result[inTarget[index] ?? result.length] = merge(element, own, other, lose);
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
        else lose();
    }
    return result.filter((element) => element !== undefined);
}

/**
 * Returns the index in `second` of each element of `first` that is there: an equal element, or else the only one with
 * its `id`, or without that with one of its strings. Of several with its `id`, it is the only one that shares a text.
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
            const free = all.filter((place) => !taken.has(place));
            if (keysOf === traits && indices.length * all.length !== 1) {
                const open = indices.filter((index) => !(index in places) && "id" in first[index]);
                for (const [index, place] of soleKin(open, free, (one, other) => sharesText(first[one], second[other])))
                    taken.add((places[index] = place));
                continue;
            }
            for (const [number, index] of indices.slice(0, free.length).entries())
                taken.add((places[index] ??= free[number]));
        }
    }
    return places;
}

/**
 * Returns the related pairs of which neither part has another relation.
 * @type {(first: number[], second: number[], areRelated: (one: number, other: number) => boolean) => number[][]}
 */
function soleKin(first, second, areRelated) {
    return first.flatMap((one) => {
        const [other, ...rest] = second.filter((candidate) => areRelated(one, candidate));
        const isSole = other !== undefined && rest.length === 0;
        return isSole && first.every((rival) => rival === one || !areRelated(rival, other)) ? [[one, other]] : [];
    });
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
