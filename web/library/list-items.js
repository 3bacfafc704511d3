// Updates and moves of a list's items; see docs/reference/formats.md.
//
// Invariant: an item is the element that was inserted for it, and only its deletion removes that element. So no edit
// doubles an item or brings it back. An update or a move puts a pair of marks around the element, and a move a third
// at the new place. The list shows each element once, as its marks say.
import { randomBytes } from "./keys.js";
import { MARK } from "./legacy-keys.js";
import { addsUp, digestOf, encodeValue, fromHex, isPlainObject, isSame, toHex } from "./values.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./operations.js").Splice} Splice */
/** @typedef {[count: number, writer: string, value?: Value, bytes?: string]} PartWrite */

/**
 * The first mark of a pair. `of` is the digest of its element, and `seen` has the latest count of each writer.
 * @typedef {{ id: string, of: string, seen: Record<string, number>, parts: Record<string, PartWrite> }} Opening
 */

/**
 * An item. `index` is that of its element, `place` is where it shows, and `key` differs if its marks do.
 * @typedef {{ value: Value, index: number, place: number, key: string, openings: Opening[] }} Row
 */

/** The names of an item's parts: its place, its whole value, and the prefix of a field. */
const [PLACE, WHOLE, FIELD] = ["place", "value", "."];

/** @param {Value} element */
export function isItemMark(element) {
    return ["begin", "end", "place"].includes(element?.[MARK]);
}

/** @param {Value} element */
function isOpening(element) {
    if (element?.[MARK] !== "begin" || !element.seen) return false;
    return isPlainObject(element.parts) && Object.values(element.parts).every(Array.isArray);
}

/**
 * Returns the items in the order in which they show.
 * @param {readonly Value[]} elements
 */
export function rowsOf(elements) {
    /** @type {Map<string, number>} */
    const places = new Map();
    /** @type {Map<string, { opening: Opening, candidates: Row[] }>} */
    const open = new Map();
    const [rows, pairs] = /** @type {[Row[], { opening: Opening, candidates: Row[] }[]]} */ ([[], []]);
    for (const [index, value] of elements.entries()) {
        if (!isItemMark(value)) {
            const row = { value, index, place: index, key: "", openings: [] };
            const digest = open.size > 0 && digestOf(encodeValue(value));
            for (const { opening, candidates } of open.values()) if (opening.of === digest) candidates.push(row);
            rows.push(row);
        } else if (value[MARK] === "place") places.set(value.id, index);
        else if (value[MARK] === "end") open.delete(value.id);
        else if (isOpening(value)) {
            const pair = { opening: value, candidates: [] };
            open.set(value.id, pair);
            pairs.push(pair);
        }
    }
    // A pair may also enclose an equal element that was inserted meanwhile, and which can have a pair of its own.
    const certain = new Set(pairs.flatMap(({ candidates }) => (candidates.length === 1 ? candidates : [])));
    for (const { opening, candidates } of pairs)
        (candidates.find((row) => !certain.has(row)) ?? candidates[0])?.openings.push(opening);
    for (const row of rows.filter(({ openings }) => openings.length > 0)) {
        const parts = latestParts(row.openings);
        row.value = applyParts(row.value, parts);
        row.place = places.get(parts.get(PLACE)?.[2]) ?? row.index;
        row.key = row.openings.map(({ id }) => id).join();
    }
    return rows.sort((first, second) => first.place - second.place);
}

/** @type {(write: PartWrite, other: PartWrite | undefined) => boolean} */
function isLater(write, other) {
    return !other || (write[0] === other[0] ? write[1] > other[1] : write[0] > other[0]);
}

/** @param {Opening[]} openings */
function latestParts(openings) {
    /** @type {Map<string, PartWrite>} */
    const parts = new Map();
    for (const [name, write] of openings.flatMap((opening) => Object.entries(opening.parts)))
        if (isLater(write, parts.get(name))) parts.set(name, write);
    return parts;
}

/** @type {(element: Value, parts: Map<string, PartWrite>) => Value} */
function applyParts(element, parts) {
    const whole = parts.get(WHOLE);
    const value = !whole ? element : typeof whole[3] === "string" ? fromHex(whole[3]) : (whole[2] ?? null);
    if (!isPlainObject(value)) return value;
    const fields = new Map(Object.entries(value));
    for (const [name, write] of parts)
        if (name.startsWith(FIELD) && isLater(write, whole)) fields.set(name.slice(FIELD.length), write[2]);
    return Object.fromEntries([...fields].filter(([, inner]) => inner !== undefined));
}

/**
 * Returns each update that has lost against another or against a deletion, with the item as it has made it.
 * @param {Row[]} rows
 * @param {readonly Value[]} elements
 */
export function losingUpdates(rows, elements) {
    const owners = new Map(rows.flatMap((row) => row.openings.map((opening) => [opening, row])));
    return elements.filter(isOpening).flatMap((/** @type {Opening} */ opening) => {
        const [row, parts] = [owners.get(opening), Object.entries(opening.parts)];
        const hasLost = parts.some(([name, write]) => {
            const rivals = row?.openings.filter(({ seen }) => !(seen[write[1]] >= write[0]));
            /** @param {PartWrite} other */
            const differs = (other) => !isSame(other.slice(2), write.slice(2)) || addsUp(undefined, write[2]);
            const wins = (/** @type {PartWrite} */ other) => other && isLater(other, write) && differs(other);
            return (
                name !== PLACE && (rivals?.some((rival) => [rival.parts[name], rival.parts[WHOLE]].some(wins)) ?? true)
            );
        });
        return hasLost ? { id: opening.id, lost: applyParts(row ? elements[row.index] : {}, new Map(parts)) } : [];
    });
}

/**
 * Returns the index among the elements at which an insertion shows at `index`.
 * @type {(elements: readonly Value[], rows: Row[], index: number) => number}
 */
export function placeAt(elements, rows, index) {
    let place = index > 0 ? rows[index - 1].place + 1 : 0;
    while (elements[place]?.[MARK] === "end") place++;
    return place;
}

/** @type {(elements: readonly Value[], rows: Row[]) => Splice[]} */
export function removal(elements, rows) {
    const openings = rows.flatMap((row) => row.openings);
    return splicesFor(elements, openings, [], new Set(rows.map(({ index }) => index)));
}

/** @type {(elements: readonly Value[], row: Row, writer: string, value: Value) => Splice[]} */
export function update(elements, row, writer, value) {
    if (isPlainObject(value) && isPlainObject(row.value)) {
        const changed = Object.entries(value).filter(([name, inner]) => !isSame(inner, row.value[name]));
        const parts = changed.map(([name, inner]) => (inner === undefined ? [FIELD + name] : [FIELD + name, inner]));
        return parts.length > 0 ? enclose(elements, row, writer, parts) : [];
    }
    const whole = value instanceof Uint8Array ? [WHOLE, null, toHex(value)] : [WHOLE, value];
    return isSame(value, row.value) ? [] : enclose(elements, row, writer, [whole]);
}

/** @type {(elements: readonly Value[], row: Row, writer: string, place: number) => Splice[]} */
export function move(elements, row, writer, place) {
    return enclose(elements, row, writer, [], place);
}

/**
 * Replaces the marks of an item's updates, or with a place those of its moves.
 * @param {readonly Value[]} elements
 * @param {Row} row
 * @param {string} writer
 * @param {Value[][]} writes The name of each part, and its content.
 * @param {number} [place]
 */
function enclose(elements, { index, openings }, writer, writes, place) {
    const [id, isMove] = [toHex(randomBytes(6)), place !== undefined];
    const former = openings.filter(({ parts }) => PLACE in parts === isMove);
    const counts = former.flatMap(({ seen }) => Object.entries(seen)).sort((first, second) => first[1] - second[1]);
    const count = (Number(counts.at(-1)?.[1]) || 0) + 1;
    const parts = latestParts(former);
    for (const [name, ...content] of isMove ? [[PLACE, id]] : writes)
        parts.set(name, /** @type {PartWrite} */ ([count, writer, ...content]));
    const [seen, of] = [Object.fromEntries([...counts, [writer, count]]), digestOf(encodeValue(elements[index]))];
    return splicesFor(elements, former, [
        [index + 1, { [MARK]: "end", id }],
        [place, { [MARK]: "place", id }],
        [index, { [MARK]: "begin", id, of, seen, parts: Object.fromEntries(parts) }],
    ]);
}

/**
 * @param {readonly Value[]} elements
 * @param {Opening[]} openings Those whose marks are removed.
 * @param {[index: number | undefined, mark: Value][]} marks
 * @param {Set<number>} [indices] Those of further elements to remove.
 */
function splicesFor(elements, openings, marks, indices) {
    const ids = new Set(openings.map(({ id }) => id));
    /** @type {Splice[]} */
    const splices = [];
    for (let index = 0, growth = 0; index <= elements.length; index++) {
        const inserted = marks.filter(([place]) => place === index).map(([, mark]) => encodeValue(mark));
        const removed = Number(indices?.has(index) || (isItemMark(elements[index]) && ids.has(elements[index].id)));
        const last = splices.at(-1);
        if (last?.index === index + growth && inserted.length === 0) last.removed += removed;
        else if (removed + inserted.length > 0) splices.push({ index: index + growth, removed, inserted });
        growth += inserted.length - removed;
    }
    return splices;
}

/**
 * Returns the changes of the items that result from those of the elements.
 * @type {(before: Row[], after: Row[], splices: Splice[]) => Splice[]}
 */
export function rowChanges(before, after, splices) {
    /** @type {Map<number, number>} */
    const survivors = new Map();
    let [next, growth] = [0, 0];
    for (const [number, { place }] of before.entries()) {
        for (; next < splices.length && splices[next].index + splices[next].removed <= place + growth; next++)
            growth += splices[next].inserted.length - splices[next].removed;
        if (!(splices[next]?.index <= place + growth)) survivors.set(place + growth, number);
    }
    /** @type {Splice[]} */
    const changes = [];
    let [start, formerStart] = [0, 0];
    for (let index = 0; index <= after.length; index++) {
        const row = after[index];
        const former = row ? survivors.get(row.place) : before.length;
        if (former === undefined) continue;
        if (row && row.key !== before[former].key && !isSame(row.value, before[former].value)) continue;
        const inserted = after.slice(start, index).map(({ value }) => value);
        if (index > start || former > formerStart)
            changes.push({ index: start, removed: former - formerStart, inserted });
        [start, formerStart] = [index + 1, former + 1];
    }
    return changes;
}
