import { differingRange } from "./diff.js";
import { applySplices, compose, fromSplices, inverse, OperationQueue, toSplices } from "./operations.js";
import { areEqual, concatenate, fromValidUTF8, toUTF8 } from "./values.js";

/** @typedef {import("./operations.js").Operation} Operation */
/** @typedef {import("./operations.js").OperationMessage} OperationMessage */

/** How many UTF-16 units of a text are between two landmarks when they are made. */
const LANDMARK_DISTANCE = 256;

/**
 * The worker's side of a text or list that the page mirrors. It turns the core's deltas into operations, and the page's
 * operations into the core's edits. The core counts the bytes of a text, and the page its UTF-16 units.
 */
export class SequenceBridge {
    #queue = new OperationQueue(false);
    /**
     * The core's value, as the page would have it, and for a text its bytes.
     * @type {string | Uint8Array[]}
     */
    #stored;
    #storedBytes = new Uint8Array();
    /**
     * The same for what the page has once it has received every operation.
     * @type {string | Uint8Array[]}
     */
    #mirrored;
    #mirroredBytes = this.#storedBytes;
    /** Ascending places in that text, so that a burst of edits does not count its bytes from the start for each. */
    #landmarks = [{ index: 0, offset: 0 }];
    /**
     * What the core has reported since the last message to the page.
     * @type {Operation}
     */
    #delta = [];
    /**
     * What undoes the page's changes since then, newest last.
     * @type {import("./operations.js").Splice[]}
     */
    #reversals = [];

    /** @param {{ channel: import("./address.js").ChannelName, stream: string, path: string[], type: string }} address */
    constructor(address) {
        this.address = address;
        this.#mirrored = this.#stored = address.type === "text" ? "" : [];
    }

    /** @param {{ text?: (number | Uint8Array)[], list?: Operation }} report The core's delta. */
    update({ text = [], list = [] }) {
        const operation = typeof this.#stored === "string" ? this.#updateText(this.#stored, text) : list;
        if (typeof this.#stored !== "string") this.#stored = applySplices(this.#stored, toSplices(list));
        this.#delta = compose(this.#delta, operation);
    }

    /** Returns the message that brings the page to the core's value. It also undoes an edit that the core refused. */
    synchronize() {
        let operation = this.#delta;
        if (this.#reversals.length > 0 && areSame(this.#mirrored, this.#stored)) operation = [];
        else for (const reversal of this.#reversals) operation = compose(fromSplices([reversal]), operation);
        [this.#mirrored, this.#mirroredBytes, this.#delta, this.#reversals] = [this.#stored, this.#storedBytes, [], []];
        this.#landmarks.length = 1;
        return this.#queue.send(operation.length > 0 ? operation : undefined);
    }

    /**
     * Returns the edits of the call `channel.edit` for an operation of the page.
     * @param {OperationMessage} message
     */
    receive(message) {
        const { stream, path } = this.address;
        const edits = [];
        for (const splice of this.#queue.receive(message)) {
            const { index, removed, inserted } = splice;
            if (typeof this.#mirrored === "string") {
                const [start, end, bytes] = [this.#offset(index), this.#offset(index + removed), toUTF8(inserted)];
                if (bytes.length > 0) edits.push([stream, path, "type", start, bytes]);
                if (removed > 0) edits.push([stream, path, "erase", start + bytes.length, end - start]);
                const text = this.#mirroredBytes;
                this.#mirroredBytes = concatenate([text.subarray(0, start), bytes, text.subarray(end)]);
                this.#moveLandmarks(splice, bytes.length - (end - start));
            } else {
                if (inserted.length > 0) edits.push([stream, path, "place", index, inserted]);
                if (removed > 0) edits.push([stream, path, "drop", index + inserted.length, removed]);
            }
            this.#reversals.push(inverse(splice, this.#mirrored));
            this.#mirrored = applySplices(this.#mirrored, [splice]);
        }
        return edits;
    }

    /**
     * Returns the core's index for one of the page.
     * @param {OperationMessage} message
     * @param {number} index
     */
    receiveIndex(message, index) {
        return this.#offset(this.#queue.receiveIndex(message, index));
    }

    /**
     * Returns the message that tells the page an index of the core.
     * @param {number} index
     */
    sendIndex(index) {
        const isText = typeof this.#mirrored === "string";
        while (isText && isInside(this.#mirroredBytes, index)) index += 1;
        return {
            ...this.#queue.send(),
            index: isText ? decodeText(this.#mirroredBytes.subarray(0, index)).length : index,
        };
    }

    /** @param {number} index */
    #offset(index) {
        const hasOnlySingleBytes = this.#mirrored.length === this.#mirroredBytes.length;
        if (typeof this.#mirrored !== "string" || hasOnlySingleBytes) return index;
        const landmarks = this.#landmarks;
        let number = landmarks.length - 1;
        while (landmarks[number].index > index) number--;
        let { index: reached, offset } = landmarks[number];
        while (reached < index) {
            const length = characterLength(this.#mirroredBytes, offset);
            offset += length;
            reached += length === 4 ? 2 : 1;
            if (reached - landmarks[number].index >= LANDMARK_DISTANCE)
                landmarks.splice(++number, 0, { index: reached, offset });
        }
        return offset;
    }

    /**
     * @param {import("./operations.js").Splice} splice
     * @param {number} growth In bytes.
     */
    #moveLandmarks({ index, removed, inserted }, growth) {
        const landmarks = this.#landmarks;
        for (let number = landmarks.length - 1; landmarks[number].index > index; number--) {
            const landmark = landmarks[number];
            if (landmark.index <= index + removed) landmarks.splice(number, 1);
            landmark.index += inserted.length - removed;
            landmark.offset += growth;
        }
    }

    /**
     * @param {string} before
     * @param {(number | Uint8Array)[]} steps
     * @returns {Operation}
     */
    #updateText(before, steps) {
        const old = this.#storedBytes;
        const [parts, operation] = /** @type {[Uint8Array[], Operation]} */ ([[], []]);
        let [offset, cutsCharacter] = [0, false];
        for (const step of steps) {
            const bytes = typeof step === "number" ? old.subarray(offset, (offset += Math.abs(step))) : step;
            if (typeof step !== "number" || step > 0) parts.push(bytes);
            cutsCharacter ||= isInside(bytes, 0) || isInside(old, offset);
            if (typeof step !== "number") operation.push(decodeText(bytes));
            else operation.push(before.length === old.length ? step : Math.sign(step) * decodeText(bytes).length);
        }
        this.#storedBytes = concatenate([...parts, old.subarray(offset)]);
        this.#stored = decodeText(this.#storedBytes);
        return cutsCharacter ? fromSplices([differingRange(before, this.#stored)]) : operation;
    }
}

/**
 * @param {string | Uint8Array[]} first
 * @param {string | Uint8Array[]} second
 */
function areSame(first, second) {
    if (typeof first === "string" || typeof second === "string") return first === second;
    return (
        first.length === second.length &&
        first.every((element, index) => element === second[index] || areEqual(element, second[index]))
    );
}

/**
 * Whether the byte at an offset continues a character.
 * @param {Uint8Array} bytes
 * @param {number} offset
 */
function isInside(bytes, offset) {
    return bytes[offset] >> 6 === 2;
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
