// The page edits its mirror of a text or list at once, while the worker may already have applied a peer's edit. The two
// reconcile their indices by operational transformation. Peers never see these operations; they exchange CRDT edits.
// Source: Nichols et al., "High-latency, low-bandwidth windowing in the Jupiter collaboration system", UIST 1995.

/**
 * Read from the start of a sequence: a positive number keeps that many items, a negative one deletes them, and a string
 * or an array is inserted. What follows the last step is kept.
 * @typedef {(number | string | any[])[]} Operation
 */

/**
 * A change to a sequence, with the index that it has after the earlier splices.
 * @typedef {{ index: number, removed: number, inserted: any }} Splice
 */

/**
 * @param {Splice} splice
 * @returns {Operation}
 */
export function fromSplice({ index, removed, inserted }) {
    return [index, inserted, -removed].filter((step) => (typeof step === "number" ? step !== 0 : step.length > 0));
}

/**
 * @param {Operation} operation
 * @returns {Splice[]}
 */
export function toSplices(operation) {
    /** @type {Splice[]} */
    const splices = [];
    let index = 0;
    for (const step of operation) {
        if (typeof step === "number" && step > 0) {
            index += step;
            continue;
        }
        let last = splices.at(-1);
        if (!last || last.index + last.inserted.length !== index)
            splices.push((last = { index, removed: 0, inserted: "" }));
        if (typeof step === "number") {
            last.removed -= step;
        } else {
            last.inserted = last.inserted.length > 0 ? last.inserted.concat(step) : step;
            index += step.length;
        }
    }
    return splices;
}

/**
 * @template {string | any[]} Sequence
 * @param {Sequence} sequence
 * @param {Splice[]} splices
 * @returns {Sequence}
 */
export function applySplices(sequence, splices) {
    /** @type {any} */
    let result = sequence;
    for (const { index, removed, inserted } of splices) {
        result = result.slice(0, index).concat(inserted.length > 0 ? inserted : [], result.slice(index + removed));
    }
    return result;
}

/**
 * Returns `operation` as it applies after the concurrent `other`.
 * @param {Operation} operation
 * @param {Operation} other
 * @param {boolean} isFirst Whose insertion comes first at the same index.
 * @returns {Operation}
 */
export function transform(operation, other, isFirst) {
    const [own, others] = [[...operation].reverse(), [...other].reverse()];
    const result = [];
    for (let step = own.pop(); step !== undefined; step = own.pop()) {
        const otherStep = others.pop() ?? Infinity;
        if (typeof step !== "number" && (isFirst || typeof otherStep === "number")) {
            result.push(step);
            others.push(otherStep);
        } else if (typeof otherStep !== "number") {
            result.push(otherStep.length);
            own.push(step);
        } else if (typeof step === "number") {
            const count = Math.min(Math.abs(step), Math.abs(otherStep));
            if (otherStep > 0) result.push(Math.sign(step) * count);
            if (Math.abs(step) > count) own.push(step - Math.sign(step) * count);
            if (Math.abs(otherStep) > count) others.push(otherStep - Math.sign(otherStep) * count);
        }
    }
    return result;
}

/**
 * An operation, and how many of the other side's its sender had received. Without an operation it only acknowledges.
 * @typedef {{ operation?: Operation, received: number }} OperationMessage
 */

/** One side of the exchange between the page and the worker, whose messages arrive in order. */
export class OperationQueue {
    /** @type {Operation[]} */
    #unacknowledged = [];
    #sent = 0;
    #received = 0;
    #isFirst;

    /** @param {boolean} isFirst True on exactly one side. */
    constructor(isFirst) {
        this.#isFirst = isFirst;
    }

    /**
     * @param {Operation} [operation] One that this side has applied.
     * @returns {OperationMessage}
     */
    send(operation) {
        if (operation) this.#sent += 1;
        if (operation) this.#unacknowledged.push(operation);
        return { operation, received: this.#received };
    }

    /**
     * Returns the splices to apply on this side.
     * @param {OperationMessage} message
     */
    receive({ operation, received }) {
        this.#unacknowledged.splice(0, this.#unacknowledged.length - (this.#sent - received));
        if (!operation) return [];
        this.#received += 1;
        let incoming = operation;
        this.#unacknowledged = this.#unacknowledged.map((own) => {
            const rebased = transform(own, incoming, this.#isFirst);
            incoming = transform(incoming, own, !this.#isFirst);
            return rebased;
        });
        return toSplices(incoming);
    }
}
