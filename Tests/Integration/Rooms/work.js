// Counts the library's work in units that no load of the machine changes. Import it before the library.
//
// It does not see inside the engine's own functions, such as those that copy an array or a block of memory.
import { Session } from "node:inspector";
import { pathToFileURL } from "node:url";

// The numbers of sections and instructions are those of the binary format of WebAssembly.
const [GLOBALS, EXPORTS, CODE] = [6, 7, 10];
const [LOOP, BRANCH_TABLE, FLOAT32, FLOAT64, PREFIX] = [0x03, 0x0e, 0x43, 0x44, 0xfc];
/** By instruction: how many integers follow it. */
const OPERANDS = new Uint8Array(256).fill(1, 0x02, 0x05).fill(1, 0x0c, 0x11).fill(1, 0x20, 0x43).fill(2, 0x28, 0x3f);
Object.assign(OPERANDS, { [BRANCH_TABLE]: 0, 0x0f: 0, 0x11: 2 });
const PREFIXED_OPERANDS = { 8: 2, 9: 1, 10: 2, 11: 1 };

const varint = (number) => (number < 128 ? [number] : [(number & 127) | 128, ...varint(number >>> 7)]);

function sized(...parts) {
    const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
    return Buffer.concat([Buffer.from(varint(content.length)), content]);
}

class Reader {
    offset = 0;

    constructor(bytes) {
        this.bytes = bytes;
    }

    get hasMore() {
        return this.offset < this.bytes.length;
    }

    take(count = this.bytes.length) {
        return this.bytes.subarray(this.offset, (this.offset += count));
    }

    number() {
        const byte = this.bytes[this.offset++];
        return byte < 128 ? byte : byte - 128 + 128 * this.number();
    }

    instruction() {
        const code = this.bytes[this.offset++];
        let count = OPERANDS[code];
        if (code === BRANCH_TABLE) count = this.number() + 1;
        if (code === PREFIX) count = PREFIXED_OPERANDS[this.number()] ?? 0;
        if (code === FLOAT32 || code === FLOAT64) this.offset += code === FLOAT32 ? 4 : 8;
        while (count-- > 0) this.number();
        return code;
    }
}

/** Returns a function's body with more instructions at its start and at that of each loop. */
function withSteps(body, step) {
    const code = new Reader(body);
    for (let groups = code.number(); groups > 0; groups--) (code.number(), code.take(1));
    const cuts = [0, code.offset];
    while (code.hasMore) if (code.instruction() === LOOP) cuts.push(code.offset);
    return sized(...cuts.flatMap((cut, index) => [index > 0 ? step : [], body.subarray(cut, cuts[index + 1])]));
}

/** Makes each call and each round of a loop take one from the exported global `fuel`. The module has no imports. */
function withFuel(module) {
    const [reader, parts] = [new Reader(module.subarray(8)), [module.subarray(0, 8)]];
    let fuel;
    while (reader.hasMore) {
        const [[id], section] = [reader.take(1), new Reader(reader.take(reader.number()))];
        const count = [GLOBALS, EXPORTS, CODE].includes(id) ? section.number() : undefined;
        if (id === GLOBALS) fuel = varint(count);
        // if (--fuel == 0) unreachable
        const step = fuel && [0x23, ...fuel, 0x42, 1, 0x7d, 0x24, ...fuel, 0x23, ...fuel, 0x50, 0x04, 0x40, 0x00, 0x0b];
        const nextBody = () => withSteps(section.take(section.number()), step);
        const content = {
            // A mutable i64 that begins as 0, and so does not run out.
            [GLOBALS]: () => [varint(count + 1), section.take(), [0x7e, 1, 0x42, 0, 0x0b]],
            [EXPORTS]: () => [varint(count + 1), section.take(), sized("fuel"), [3, ...fuel]],
            [CODE]: () => [varint(count), ...Array.from({ length: count }, nextBody)],
        }[id]?.() ?? [section.take()];
        parts.push(Buffer.of(id), sized(...content));
    }
    return Buffer.concat(parts);
}

const { compile, instantiate } = WebAssembly;
let compiled, core;
WebAssembly.compile = (bytes) => (compiled ??= compile(withFuel(bytes)));
WebAssembly.instantiate = async (...args) => (core = await instantiate(...args));

const session = new Session();
session.connect();
session.post("Profiler.enable");
session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });

/** Returns how many blocks of the library's JavaScript have run since the last call. */
function takeBlocks() {
    let scripts;
    session.post("Profiler.takePreciseCoverage", (_, { result }) => (scripts = result));
    const script = scripts.find(({ url }) => url === pathToFileURL(process.env.MESH_LIBRARY).href);
    return (script?.functions ?? []).flatMap(({ ranges }) => ranges).reduce((sum, { count }) => sum + count, 0);
}

/** Returns the work of an action of the node that has joined last. That fails at once if it needs `mostSteps`. */
export async function countWork(action, mostSteps = Number.MAX_SAFE_INTEGER) {
    const { fuel } = core.exports;
    fuel.value = BigInt(mostSteps);
    takeBlocks();
    await action().catch((error) => (fuel.value > 0 ? Promise.reject(error) : undefined));
    return { steps: mostSteps - Number(fuel.value), blocks: takeBlocks() };
}
