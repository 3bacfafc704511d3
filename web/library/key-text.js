// A public key as `mesh keys` prints it: its 32 bytes and three of their CRC-32C, in lower-case Base32 (RFC 4648).
import { checkArgument } from "./errors.js";

const ALPHABET = "abcdefghijklmnopqrstuvwxyz234567";

/** @param {Uint8Array} key */
export function formatKey(key) {
    const checksum = crc32c(key);
    const bits = [...key, checksum, checksum >> 8, checksum >> 16].map((byte) =>
        (byte & 255).toString(2).padStart(8, "0"),
    );
    return bits.join("").replace(/.{5}/g, (digit) => ALPHABET[parseInt(digit, 2)]);
}

/** @param {string} text An address may follow after an `@`. */
export function parseKey(text) {
    const normalized = String(text).toLowerCase().split("@")[0];
    const bits = normalized.replace(/./g, (digit) => ALPHABET.indexOf(digit).toString(2).padStart(5, "0"));
    const key = Uint8Array.from({ length: 32 }, (_, index) => parseInt(bits.slice(8 * index, 8 * index + 8), 2));
    checkArgument(formatKey(key) === normalized, `"${text}" is not a public key; use a peer's key, not its id`);
    return key;
}

/** @param {Uint8Array} bytes */
function crc32c(bytes) {
    let crc = ~0;
    for (const byte of bytes) {
        crc ^= byte;
        for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
    }
    return ~crc;
}
