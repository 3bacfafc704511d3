#!/usr/bin/env node
// Reorders the functions and locals of a stripped wasm module without imports, so that gzip saves about a tenth more.
//
//   scripts/build/browser/reorder.js INPUT OUTPUT
//
// gzip finds repetitions only within 32 kB, whereas the specialisations of a generic function lie all over the module.
"use strict";

const fs = require("node:fs");
const { renumberLocals } = require("./locals.js");
const { CALL, Reader, skipImmediates } = require("./wasm.js");

const [TYPES, IMPORTS, FUNCTIONS, EXPORTS, START, ELEMENTS, CODE] = [1, 2, 3, 7, 8, 9, 10];
/** Functions are similar if they share strings of this length that at most `COMMON` functions have. */
const [STRING_LENGTH, COMMON] = [6, 60];
/** How many of the latest bytes the next function should resemble. */
const WINDOW = 24_000;

/**
 * @param {number} value
 * @returns {Buffer}
 */
function number(value) {
    return value < 128 ? Buffer.of(value) : Buffer.concat([Buffer.of((value & 127) | 128), number(value >>> 7)]);
}

/** @param {Buffer} bytes */
function sized(bytes) {
    return Buffer.concat([number(bytes.length), bytes]);
}

/** @param {Buffer[]} elements */
function list(elements) {
    return Buffer.concat([number(elements.length), ...elements]);
}

/**
 * Cuts a function's body at its calls.
 * @param {Buffer} body
 * @returns {(Buffer | number)[]} Code, and the indices of the functions that it calls.
 */
function split(body) {
    const reader = new Reader(body);
    reader.list(() => [reader.number(), reader.number()]);
    const parts = [];
    let start = 0;
    while (!reader.isDone) {
        const code = body[reader.offset++];
        if (code === CALL) {
            parts.push(body.subarray(start, reader.offset), reader.number());
            start = reader.offset;
        } else {
            skipImmediates(code, reader);
        }
    }
    return [...parts, body.subarray(start)];
}

/**
 * Repeatedly chooses the body that shares most with those just before it.
 * @param {Buffer[]} bodies
 * @returns {number[]} Their indices.
 */
function orderBySimilarity(bodies) {
    /** @type {Map<string, { owners: number[], inWindow: number }>} */
    const known = new Map();
    const strings = bodies.map((body, index) => {
        const text = body.toString("latin1");
        const own = new Set(Array.from(text.slice(STRING_LENGTH), (_, at) => text.slice(at, at + STRING_LENGTH)));
        return Array.from(own, (string) => {
            const entry = known.get(string) ?? { owners: [], inWindow: 0 };
            known.set(string, entry);
            entry.owners.push(index);
            return entry;
        });
    });
    const shared = bodies.map(() => 0);
    /** @type {(index: number, change: number) => void} */
    const count = (index, change) => {
        for (const entry of strings[index]) {
            entry.inWindow += change;
            if (entry.inWindow !== Math.max(change, 0) || entry.owners.length > COMMON) continue;
            for (const owner of entry.owners) shared[owner] += change;
        }
    };
    const score = (/** @type {number} */ index) => shared[index] / (strings[index].length + 20);
    /** @type {number[]} */
    const order = [];
    const remaining = new Set(bodies.keys());
    for (let oldest = 0, size = 0; remaining.size > 0; ) {
        const next = [...remaining].reduce((best, index) => (score(index) > score(best) ? index : best));
        remaining.delete(next);
        order.push(next);
        count(next, 1);
        for (size += bodies[next].length; size > WINDOW; size -= bodies[order[oldest++]].length)
            count(order[oldest], -1);
    }
    return order;
}

/** @param {Buffer} module */
function reorder(module) {
    const file = new Reader(module);
    const header = file.take(8);
    /** @type {Map<number, Buffer>} */
    const sections = new Map();
    while (!file.isDone) sections.set(file.number(), file.take(file.number()));
    if ([0, IMPORTS, START].some((id) => sections.has(id)))
        throw new Error("the module has custom sections, imports or a start function");
    const [signatures, functions, exported, elements, code] = [TYPES, FUNCTIONS, EXPORTS, ELEMENTS, CODE].map(
        (id) => new Reader(sections.get(id) ?? Buffer.of(0)),
    );
    const parameterCounts = signatures.list(() => {
        // A signature is a tag, the types of the parameters, and those of the results.
        signatures.number();
        const parameters = signatures.take(signatures.number());
        signatures.take(signatures.number());
        return parameters.length;
    });
    const types = functions.list(() => functions.number());
    const bodies = code.list(() => code.take(code.number()));
    const parts = bodies.map(split);

    // A call of the first 128 functions is one byte shorter.
    const calls = bodies.map(() => 0);
    for (const part of parts.flat()) if (typeof part === "number") calls[part] += 1;
    const popular = new Set([...bodies.keys()].sort((first, second) => calls[second] - calls[first]).slice(0, 128));
    const order = [...popular, ...orderBySimilarity(bodies).filter((index) => !popular.has(index))];
    /** @type {Buffer[]} */
    const renumbered = [];
    order.forEach((index, place) => (renumbered[index] = number(place)));

    const ordered = order.map((index) => ({
        body: Buffer.concat(parts[index].map((part) => (typeof part === "number" ? renumbered[part] : part))),
        parameterCount: parameterCounts[types[index]],
    }));
    renumberLocals(ordered);
    const readExport = () => {
        const [name, kind, index] = [exported.take(exported.number()), exported.number(), exported.number()];
        return Buffer.concat([sized(name), number(kind), kind === 0 ? renumbered[index] : number(index)]);
    };
    const readSegment = () => {
        const start = elements.offset;
        const [flags, constant, , end] = Array.from({ length: 4 }, () => elements.number());
        if (flags !== 0 || constant !== 0x41 || end !== 0x0b) throw new Error("the module has an unknown table");
        const head = elements.bytes.subarray(start, elements.offset);
        return Buffer.concat([head, list(elements.list(() => renumbered[elements.number()]))]);
    };
    sections.set(FUNCTIONS, list(order.map((index) => number(types[index]))));
    sections.set(EXPORTS, list(exported.list(readExport)));
    if (sections.has(ELEMENTS)) sections.set(ELEMENTS, list(elements.list(readSegment)));
    sections.set(CODE, list(ordered.map(({ body }) => sized(body))));
    return Buffer.concat([header, ...[...sections].flatMap(([id, content]) => [number(id), sized(content)])]);
}

const result = reorder(fs.readFileSync(process.argv[2]));
// Throws if the result is not valid.
new WebAssembly.Module(result);
fs.writeFileSync(process.argv[3], result);
