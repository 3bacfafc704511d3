// Reads the binary format of WebAssembly.
"use strict";

const CALL = 0x10;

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

module.exports = { CALL, Reader, skipImmediates };
