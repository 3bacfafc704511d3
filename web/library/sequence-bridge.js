import { diff } from "./diff.js";
import { applySplices, OperationQueue } from "./operations.js";
import { concatenate, fromHex, fromValidUTF8, toHex, toUTF8 } from "./values.js";

/**
 * The worker's side of a text or list that the page mirrors. It turns the core's values into operations, and the page's
 * operations into the core's edits. A list's elements travel in hexadecimal, so that they compare by value.
 */
export class SequenceBridge {
    #queue = new OperationQueue(false);
    #address;
    /** @type {Uint8Array | Uint8Array[]} */
    #stored = [];
    /**
     * What the page has once it has received every operation.
     * @type {string | string[]}
     */
    #mirrored;

    /** @param {{ channel: import("./address.js").ChannelName, stream: string, path: string[], type: string }} address */
    constructor(address) {
        this.#address = address;
        this.#mirrored = address.type === "text" ? "" : [];
    }

    /** @param {Uint8Array | Uint8Array[]} value The core's current value. */
    update(value) {
        this.#stored = value;
    }

    /** Returns the message that brings the page to the core's value. It also undoes an edit that the core refused. */
    synchronize() {
        const current = this.#stored instanceof Uint8Array ? decodeText(this.#stored) : this.#stored.map(toHex);
        const operation = diff(this.#mirrored, current);
        this.#mirrored = current;
        return this.#queue.send(operation.length > 0 ? operation : undefined);
    }

    /**
     * Returns the arguments of the call `channel.edit` for an operation of the page.
     * @param {import("./operations.js").OperationMessage} message
     */
    receive(message) {
        const splices = this.#queue.receive(message);
        this.#mirrored = applySplices(this.#mirrored, splices);
        const { channel, stream, path } = this.#address;
        const edits = [];
        let text = this.#stored;
        for (const { index, removed, inserted } of splices) {
            if (text instanceof Uint8Array) {
                const start = advance(text, 0, index);
                const end = advance(text, start, removed);
                const bytes = toUTF8(inserted);
                if (bytes.length > 0) edits.push([stream, path, "type", start, bytes]);
                if (removed > 0) edits.push([stream, path, "erase", start + bytes.length, end - start]);
                text = concatenate([text.subarray(0, start), bytes, text.subarray(end)]);
            } else {
                if (inserted.length > 0) edits.push([stream, path, "place", index, inserted.map(fromHex)]);
                if (removed > 0) edits.push([stream, path, "drop", index + inserted.length, removed]);
            }
        }
        return { channel, edits, others: 0 };
    }
}

/**
 * A native node can edit between the bytes of a character. Each byte outside a valid sequence then shows as one U+FFFD,
 * which keeps the indices of both sides in step.
 * @param {Uint8Array} bytes
 */
function decodeText(bytes) {
    let text = fromValidUTF8(bytes);
    if (text !== undefined) return text;
    text = "";
    for (let offset = 0; offset < bytes.length; ) {
        text += fromValidUTF8(bytes.subarray(offset, (offset += characterLength(bytes, offset)))) ?? "\ufffd";
    }
    return text;
}

/**
 * Returns the byte offset that is `count` UTF-16 units after `offset`.
 * @param {Uint8Array} bytes
 * @param {number} offset
 * @param {number} count
 */
function advance(bytes, offset, count) {
    while (count > 0) {
        const length = characterLength(bytes, offset);
        offset += length;
        count -= length === 4 ? 2 : 1;
    }
    return offset;
}

/**
 * The length of the UTF-8 sequence at an offset, or 1 if there is none. Source: RFC 3629, section 4.
 * @param {Uint8Array} bytes
 * @param {number} offset
 */
function characterLength(bytes, offset) {
    const first = bytes[offset];
    if (first < 0xc2 || first > 0xf4) return 1;
    const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    let lowest = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
    let highest = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
    for (let next = 1; next < length; next++) {
        if (!(bytes[offset + next] >= lowest && bytes[offset + next] <= highest)) return 1;
        [lowest, highest] = [0x80, 0xbf];
    }
    return length;
}
