// Builds elements. A string always becomes a text node, so nothing from a peer is ever parsed as HTML.
import { Hues } from "./hues.js";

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

export const hues = new Hues();

/** @param {string} id A peer's. */
export function hueOf(id) {
    return hues.of(id);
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
