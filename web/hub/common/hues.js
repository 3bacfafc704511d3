/** Hues that are this many degrees apart have different names, such as red, yellow, green and blue. */
const DISTINCT = 90;
/** The degrees between the hues on offer. */
const STEP = 15;

/** Gives each peer a hue, which it keeps while the page is open. */
export class Hues {
    /** @type {Map<string, number>} */
    #given = new Map();
    /**
     * Returns the ids of those in the room. Telling them apart matters more than telling past authors apart.
     * @type {() => string[]}
     */
    present = () => [];

    /**
     * The hue follows from the id, so that pages tend to agree, unless another is more distinct from those in use.
     * @param {string} id
     */
    of(id) {
        const known = this.#given.get(id);
        if (known !== undefined) return known;
        const first = [...id].reduce((sum, character) => sum + character.charCodeAt(0), 0);
        const candidates = Array.from({ length: 360 / STEP }, (_, index) => ((first + index) * STEP) % 360);
        const present = this.present().flatMap((other) => this.#given.get(other) ?? []);
        const [hue] = mostDistinct(mostDistinct(candidates, present), [...this.#given.values()]);
        this.#given.set(id, hue);
        return hue;
    }
}

/**
 * @param {number[]} candidates
 * @param {number[]} used
 */
function mostDistinct(candidates, used) {
    const distances = candidates.map((hue) =>
        Math.min(DISTINCT, ...used.map((other) => 180 - Math.abs(180 - Math.abs(hue - other)))),
    );
    const best = Math.max(...distances);
    return candidates.filter((_, index) => distances[index] === best);
}
