#!/usr/bin/env node
// Reorders the functions of a stripped wasm module without imports, so that gzip compresses it by about a twentieth more.
//
//   scripts/build/browser/reorder.js INPUT OUTPUT
//
// gzip finds repetitions only within 32 kB, whereas the specialisations of a generic function lie all over the module.
"use strict";

const fs = require("node:fs");

const [IMPORTS, FUNCTIONS, EXPORTS, START, ELEMENTS, CODE] = [2, 3, 7, 8, 9, 10];
/** Functions are similar if they share strings of this length that at most `COMMON` functions have. */
const [STRING_LENGTH, COMMON] = [8, 30];
/** How many of the latest bytes the next function should resemble. */
const WINDOW = 24_000;

class Reader {
    offset = 0;

    /** @param {Buffer} bytes */
    constructor(bytes) {
        this.bytes = bytes;
    }

    get isDone() {
        return this.offset >= this.bytes.length;
    }

    /** Reads an unsigned LEB128 number, or passes a signed one. */
    number() {
        for (let value = 0, scale = 1; ; scale *= 128) {
            const byte = this.bytes.readUInt8(this.offset++);
            value += (byte & 127) * scale;
            if (byte < 128) return value;
        }
    }

    /** @param {number} count */
    take(count) {
        return this.bytes.subarray(this.offset, (this.offset += count));
    }

    /**
     * @template Element
     * @param {() => Element} read
     */
    list(read) {
        return Array.from({ length: this.number() }, read);
    }
}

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
 * Passes the immediates of an instruction that names no function. Source: WebAssembly 2.0, section 5.4.
 * @param {number} code
 * @param {Reader} reader
 */
function skipImmediates(code, reader) {
    /** @type {(first: number, last: number) => boolean} */
    const within = (first, last) => code >= first && code <= last;
    let count = 0;
    if (within(0x02, 0x04) || within(0x0c, 0x0d) || within(0x20, 0x24) || within(0x3f, 0x42)) count = 1;
    else if (code === 0x11 || within(0x28, 0x3e)) count = 2;
    else if (code === 0x0e) count = reader.number() + 1;
    else if (within(0x43, 0x44)) reader.take(code === 0x43 ? 4 : 8);
    else if (code === 0xfc) count = [0, 0, 0, 0, 0, 0, 0, 0, 2, 1, 2, 1][reader.number()] ?? -1;
    else if (![0x00, 0x01, 0x05, 0x0b, 0x0f, 0x1a, 0x1b].includes(code) && !within(0x45, 0xc4)) count = -1;
    if (count < 0) throw new Error(`the module has the unknown instruction 0x${code.toString(16)}`);
    while (count-- > 0) reader.number();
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
        if (code === 0x10) {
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
    const [functions, exported, elements, code] = [FUNCTIONS, EXPORTS, ELEMENTS, CODE].map(
        (id) => new Reader(sections.get(id) ?? Buffer.of(0)),
    );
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

    const join = (/** @type {number} */ index) =>
        sized(Buffer.concat(parts[index].map((part) => (typeof part === "number" ? renumbered[part] : part))));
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
    sections.set(CODE, list(order.map(join)));
    return Buffer.concat([header, ...[...sections].flatMap(([id, content]) => [number(id), sized(content)])]);
}

const result = reorder(fs.readFileSync(process.argv[2]));
// Throws if the result is not valid.
new WebAssembly.Module(result);
fs.writeFileSync(process.argv[3], result);
