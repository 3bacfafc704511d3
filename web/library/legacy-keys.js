// The keys under which the libraries up to 7099032f stored objects; see docs/reference/formats.md.
import { encodeValue, isPlainObject } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/** The field of an object's own key that holds its generation, which is part of the keys of its fields. */
export const MARK = "~needs a newer mesh-room";
/** The key that repeats the generation. */
export const ID = "~id";

/** @param {Value} value */
export function isGeneration(value) {
    return typeof value === "string" && /^~g[0-9a-f]{12}$/.test(value);
}

/**
 * Returns the value of an object's own key.
 * @param {string} [generation]
 */
export function objectValue(generation) {
    return encodeValue(generation ? { [MARK]: generation } : {});
}

/**
 * Returns "" for the first generation.
 * @param {Value} own The value of an object's key.
 * @param {Value} id That of its key `ID`.
 * @returns {string}
 */
export function generationOf(own, id) {
    return [isPlainObject(own) && own[MARK], id].find(isGeneration) ?? "";
}

/**
 * Returns each name in a stored key, with the generation of its object and the key up to there.
 * @param {string} stored
 */
export function stepsOf(stored) {
    const [names, steps] = [stored.split("/"), /** @type {{ name: string, generation: string, key: string }[]} */ ([])];
    for (let index = 0; index < names.length; index++) {
        const generation = index > 0 && index < names.length - 1 && isGeneration(names[index]) ? names[index++] : "";
        steps.push({ name: names[index], generation, key: names.slice(0, index + 1).join("/") });
    }
    return steps;
}
