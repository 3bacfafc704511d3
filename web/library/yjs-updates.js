// Yjs updates as the elements of a list. An element is a header and a piece of one update, in Yjs's first encoding.
// The header has the byte `FORMAT`, the update's random id (64 bits), the piece's index and the number of pieces
// (16 bits each, big-endian).
import { concatenate } from "./values.js";

/** It is not UTF-8, so the element needs no prefix as a value. */
const FORMAT = 0xf9;
const [ID_OFFSET, INDEX_OFFSET, COUNT_OFFSET, HEADER_SIZE] = [1, 9, 11, 13];
/** An element of a list has at most about 30 kB. */
const PIECE_SIZE = 24_000;

/** @typedef {{ id: bigint, size: number, read(): Uint8Array }} StoredUpdate */

/** @param {Uint8Array} update */
export function toElements(update) {
    const [id] = crypto.getRandomValues(new BigUint64Array(1));
    const count = Math.ceil(update.length / PIECE_SIZE);
    const elements = Array.from({ length: count }, (_, index) => {
        const header = new DataView(new ArrayBuffer(HEADER_SIZE));
        header.setUint8(0, FORMAT);
        header.setBigUint64(ID_OFFSET, id);
        header.setUint16(INDEX_OFFSET, index);
        header.setUint16(COUNT_OFFSET, count);
        const piece = update.subarray(index * PIECE_SIZE, (index + 1) * PIECE_SIZE);
        return concatenate([new Uint8Array(header.buffer), piece]);
    });
    return { id, elements };
}

/** @param {unknown} element Any writer can put anything into the list. */
export function toPiece(element) {
    if (!(element instanceof Uint8Array) || element.length <= HEADER_SIZE || element[0] !== FORMAT) return undefined;
    const header = new DataView(element.buffer, element.byteOffset);
    return {
        id: header.getBigUint64(ID_OFFSET),
        index: header.getUint16(INDEX_OFFSET),
        count: header.getUint16(COUNT_OFFSET),
        bytes: element.subarray(HEADER_SIZE),
    };
}

/**
 * Returns the updates of which the list has all pieces.
 * @param {readonly unknown[]} elements
 * @returns {StoredUpdate[]}
 */
export function toUpdates(elements) {
    /** @type {Map<bigint, Uint8Array[]>} */
    const begun = new Map();
    const updates = [];
    for (const piece of elements.map(toPiece)) {
        if (!piece) continue;
        const parts = begun.get(piece.id) ?? [];
        if (piece.index !== parts.length) continue;
        begun.set(piece.id, parts);
        if (parts.push(piece.bytes) !== piece.count) continue;
        const size = parts.reduce((sum, part) => sum + part.length, 0);
        updates.push({ id: piece.id, size, read: () => concatenate(parts) });
    }
    return updates;
}
