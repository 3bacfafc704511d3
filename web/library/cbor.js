// The subset of CBOR (RFC 8949) that the core speaks: definite lengths, safe integers, and maps with text keys.
import { fromUTF8, toUTF8 } from "./values.js";

const [UNSIGNED, NEGATIVE, BYTES, TEXT, ARRAY, MAP, SIMPLE] = [0, 1, 2, 3, 4, 5, 7];
const [FALSE, TRUE, NULL] = [20, 21, 22];

/** @param {unknown} root */
export function encode(root) {
    let bytes = new Uint8Array(256);
    let length = 0;

    /** @param {ArrayLike<number>} more */
    function append(more) {
        if (length + more.length > bytes.length) {
            const larger = new Uint8Array(2 * length + more.length + 64);
            larger.set(bytes.subarray(0, length));
            bytes = larger;
        }
        bytes.set(more, length);
        length += more.length;
    }

    /**
     * @param {number} type
     * @param {number} number
     */
    function head(type, number) {
        if (number < 24) return append([(type << 5) | number]);
        const scale = number < 2 ** 8 ? 0 : number < 2 ** 16 ? 1 : number < 2 ** 32 ? 2 : 3;
        const encoded = [(type << 5) | (24 + scale)];
        for (let place = 2 ** scale - 1; place >= 0; place--) encoded.push(Math.floor(number / 256 ** place) % 256);
        append(encoded);
    }

    /** @param {unknown} value */
    function write(value) {
        if (value === null || value === undefined) {
            head(SIMPLE, NULL);
        } else if (typeof value === "boolean") {
            head(SIMPLE, value ? TRUE : FALSE);
        } else if (typeof value === "number" && Number.isSafeInteger(value)) {
            head(value < 0 ? NEGATIVE : UNSIGNED, value < 0 ? -1 - value : value);
        } else if (typeof value === "string" || value instanceof Uint8Array) {
            const content = typeof value === "string" ? toUTF8(value) : value;
            head(typeof value === "string" ? TEXT : BYTES, content.length);
            append(content);
        } else if (Array.isArray(value)) {
            head(ARRAY, value.length);
            for (const element of value) write(element);
        } else if (typeof value === "object") {
            const entries = Object.entries(value);
            head(MAP, entries.length);
            for (const entry of entries) entry.forEach(write);
        } else {
            throw new TypeError(`the core takes no value such as ${String(value)}`);
        }
    }

    write(root);
    return bytes.subarray(0, length);
}

/**
 * Byte strings are copied, so `bytes` may be a view of the core's memory.
 * @param {Uint8Array} bytes
 * @returns {any}
 */
export function decode(bytes) {
    let offset = 0;

    /**
     * Returns the offset of the bytes that it passes.
     * @param {number} count
     */
    function skip(count) {
        if (offset + count > bytes.length) throw new RangeError("the core's output is cut short");
        return (offset += count) - count;
    }

    /** @returns {any} */
    function read() {
        const first = bytes[skip(1)];
        const small = first & 31;
        let number = small < 24 ? small : 0;
        if (small >= 24) for (let at = skip(2 ** (small - 24)); at < offset; at++) number = number * 256 + bytes[at];
        switch (first >> 5) {
            case UNSIGNED:
                return number;
            case NEGATIVE:
                return -1 - number;
            case BYTES:
                return bytes.slice(skip(number), offset);
            case TEXT:
                return fromUTF8(bytes.subarray(skip(number), offset));
            case ARRAY: {
                const elements = [];
                while (elements.length < number) elements.push(read());
                return elements;
            }
            case MAP:
                return Object.fromEntries(Array.from({ length: number }, () => [read(), read()]));
            case SIMPLE:
                if (small >= FALSE && small <= NULL) return [false, true, null][small - FALSE];
        }
        throw new RangeError(`the core's output has the unknown CBOR item ${first}`);
    }

    return read();
}
