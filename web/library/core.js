import { decode, encode } from "./cbor.js";

/**
 * An input or output of the core: a name and its arguments. The page and the worker exchange the same items.
 * @typedef {[string, ...any[]]} Item
 */

/** The state machine of a node, compiled from Swift. It has no imports, and so does nothing but answer `step`. */
export class Core {
    #exports;

    /** @param {WebAssembly.Instance} instance */
    constructor(instance) {
        /**
         * @type {{ memory: WebAssembly.Memory, room_input(length: number): number, room_step?(): number,
         *     channels_step(): number, room_output(): number, _initialize?(): void }}
         */
        this.#exports = /** @type {any} */ (instance.exports);
        this.#exports._initialize?.();
    }

    /**
     * Delivers the inputs, after any timers that are due.
     * @param {Item[]} inputs
     * @returns {{ outputs: Item[], deadline: number | undefined }} The next timer, as `performance.now()` counts.
     */
    step(inputs) {
        const core = this.#exports;
        const input = encode([Date.now() * 1000, Math.floor(performance.now() * 1000), inputs]);
        // A call may grow the memory, which detaches its buffer.
        const inputAddress = core.room_input(input.length) >>> 0;
        new Uint8Array(core.memory.buffer).set(input, inputAddress);
        const length = (core.room_step ?? core.channels_step)();
        const outputAddress = core.room_output() >>> 0;
        const [deadline, outputs] = decode(new Uint8Array(core.memory.buffer, outputAddress, length));
        return { outputs, deadline: deadline === null ? undefined : deadline / 1000 };
    }
}
