// The places of an array's items: strings that sort in the order of the items, and between any two of which there is
// room for another. Each is a list of numbers with six digits, and ends with two that make it unique.
// Source: Weiss, Urso and Molli, "Logoot: A Scalable Optimistic Replication Algorithm", ICDCS 2009.
import { randomBytes } from "./keys.js";
import { toHex } from "./values.js";

const [RADIX, WIDTH] = [36, 6];
const LIMIT = RADIX ** WIDTH;
/** The distance of neighbours, which leaves room for a million items at each end before the places grow. */
const STEP = 1024;

/** @type {(numbers: number[], unique: string) => string} */
function toPlace(numbers, unique) {
    // A place that ended with zeros could have none before it.
    const last = [unique.slice(0, 8), unique.slice(8)].map((digits) => 1 + (parseInt(digits, 16) % (LIMIT - 1)));
    return [...numbers, ...last].map((number) => number.toString(RADIX).padStart(WIDTH, "0")).join("");
}

/**
 * Returns the place of an item that an array begins with.
 * @param {number} index
 * @param {string} unique 16 hexadecimal digits.
 */
export function firstPlace(index, unique) {
    return toPlace([LIMIT / 2 + index * STEP], unique);
}

/**
 * Returns a new place. An empty string stands for an end of the array.
 * @type {(before: string, after: string) => string}
 */
export function placeBetween(before, after) {
    const numbers = [];
    for (let start = 0; ; start += WIDTH) {
        const [low, high] = [before, after].map((place) => parseInt(place.slice(start, start + WIDTH), RADIX));
        const [floor, ceiling] = [low || 0, Number.isNaN(high) ? LIMIT : high];
        if (ceiling - floor > 1) {
            const half = Math.floor((ceiling - floor) / 2);
            const step = Number.isNaN(low) === Number.isNaN(high) ? half : Math.min(half, STEP);
            return toPlace([...numbers, Number.isNaN(low) ? ceiling - step : floor + step], toHex(randomBytes(8)));
        }
        numbers.push(floor);
        if (floor < ceiling) after = "";
    }
}
