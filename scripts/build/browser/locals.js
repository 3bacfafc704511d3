// Renumbers the locals of wasm functions, so that each repeats more of the code before it, which gzip then finds.
// It only swaps two locals of one type, and never a parameter, so a function does exactly what it did.
"use strict";

const { CALL, Reader, skipImmediates } = require("./wasm.js");

const [LOCAL_GET, LOCAL_TEE] = [0x20, 0x22];
/** Numbers below this have one byte, and can be swapped in place. */
const ONE_BYTE = 128;
/** How far back gzip finds a repetition (RFC 1951). */
const WINDOW = 32_768;
/** The length of the strings that count, and the passes over a function. Measured: more work saves under 0.5 %. */
const [STRING_LENGTH, PASSES] = [5, 2];
/** Enough to make collisions within the window rare. */
const HASH_BITS = 22;

/**
 * Returns the offsets at which each local is named, in groups of one type.
 * @param {Buffer} body
 * @param {number} parameterCount
 * @returns {number[][][]}
 */
function findUses(body, parameterCount) {
    const reader = new Reader(body);
    const declarations = reader.list(() => ({ count: reader.number(), type: reader.number() }));
    /** @type {number[][]} */
    const uses = Array.from({ length: ONE_BYTE }, () => []);
    while (!reader.isDone) {
        const code = body[reader.offset++];
        if (code >= LOCAL_GET && code <= LOCAL_TEE) uses[body[reader.offset]]?.push(reader.offset);
        if (code === CALL) reader.number();
        else skipImmediates(code, reader);
    }
    const locals = uses.slice(parameterCount);
    return declarations.map(({ count }) => locals.splice(0, count).filter((offsets) => offsets.length > 0));
}

/**
 * @param {Buffer} body
 * @param {number} start
 */
function hashAt(body, start) {
    let hash = 0;
    // Fibonacci hashing: the factor is about 2³² divided by the golden ratio.
    for (let offset = start; offset < start + STRING_LENGTH; offset++) hash = Math.imul(hash ^ body[offset], 0x9e3779b1);
    return hash >>> (32 - HASH_BITS);
}

/**
 * Swaps two locals if that makes more of the strings around their uses repetitions.
 * @param {Buffer} body
 * @param {number[]} first
 * @param {number[]} second
 * @param {(start: number) => boolean} isRepetition
 */
function trySwap(body, first, second, isRepetition) {
    const offsets = first.concat(second);
    const difference = body[first[0]] ^ body[second[0]];
    const swap = () => offsets.forEach((offset) => (body[offset] ^= difference));
    const score = () => {
        let count = 0;
        for (const offset of offsets)
            for (let back = 0; back < STRING_LENGTH; back++) if (isRepetition(offset - back)) count += 1;
        return count;
    };
    const before = score();
    swap();
    if (score() <= before) swap();
}

/** @param {{ body: Buffer, parameterCount: number }[]} functions In their final order. The bodies are changed. */
function renumberLocals(functions) {
    const lastSeen = new Int32Array(2 ** HASH_BITS).fill(-2 * WINDOW);
    let position = 0;
    for (const { body, parameterCount } of functions) {
        const isRepetition = (/** @type {number} */ start) => position + start - lastSeen[hashAt(body, start)] < WINDOW;
        const pairs = findUses(body, parameterCount).flatMap((group) =>
            group.flatMap((first, index) => group.slice(index + 1).map((second) => [first, second])),
        );
        for (let pass = 0; pass < PASSES; pass++)
            for (const [first, second] of pairs) trySwap(body, first, second, isRepetition);
        for (let start = 0; start < body.length; start++) lastSeen[hashAt(body, start)] = position + start;
        position += body.length;
    }
}

module.exports = { renumberLocals };
