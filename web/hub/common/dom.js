// Builds elements. A string always becomes a text node, so nothing from a peer is ever parsed as HTML.

/** @typedef {Node | string | false | undefined} Child */
/** @typedef {Record<string, string | number | undefined>} Attributes `hue` sets the colour of a peer. */

/**
 * @template {HTMLElement | SVGElement} Made
 * @param {Made} made
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(made, { hue, ...attributes }, children) {
    if (hue !== undefined) made.style.setProperty("--hue", String(hue));
    for (const [name, value] of Object.entries(attributes)) {
        if (value !== undefined) made.setAttribute(name, String(value));
    }
    for (const child of children) if (child) made.append(child);
    return made;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export function element(tag, attributes = {}, ...children) {
    return fill(document.createElement(tag), attributes, children);
}

/**
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
export function shape(tag, attributes = {}, ...children) {
    return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/**
 * Returns the page's element with an id.
 * @template {Element} [Found=HTMLElement]
 * @param {string} id
 * @param {new () => Found} [type]
 * @returns {Found}
 */
export function find(id, type) {
    const found = document.getElementById(id);
    if (!(found instanceof (type ?? HTMLElement))) throw new Error(`the page has no #${id}`);
    return /** @type {Found} */ (/** @type {unknown} */ (found));
}

const PALETTE = [250, 25, 160, 310, 70, 205, 350, 125];
/** @type {Map<string, number>} */
const hues = new Map();

/**
 * The hue of a peer. It follows from the id, unless this page has given that hue away and another is used less.
 * @param {string} id
 */
export function hueOf(id) {
    const known = hues.get(id);
    if (known !== undefined) return known;
    const first = [...id].reduce((sum, character) => sum + character.charCodeAt(0), 0) % PALETTE.length;
    const candidates = [...PALETTE.slice(first), ...PALETTE.slice(0, first)];
    const uses = candidates.map((hue) => [...hues.values()].filter((used) => used === hue).length);
    const hue = candidates[uses.indexOf(Math.min(...uses))];
    hues.set(id, hue);
    return hue;
}

/**
 * @param {string} text
 * @param {number} length
 */
export function shorten(text, length) {
    const characters = [...text];
    return characters.length > length ? `${characters.slice(0, length - 1).join("")}…` : text;
}

/**
 * Returns a number with its noun, such as "1 peer" or "2 peers".
 * @param {number} number
 * @param {string} noun
 */
export function count(number, noun) {
    return `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
}
