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
 * @param {Splice[]} splices In ascending order.
 * @returns {Operation}
 */
export function fromSplices(splices) {
    /** @type {Operation} */
    const operation = [];
    let end = 0;
    for (const { index, removed, inserted } of splices) {
        for (const step of [index - end, inserted, -removed]) append(step, operation);
        end = index + inserted.length;
    }
    return operation;
}

/**
 * Joins a step with the last one if they are alike, and drops an empty one.
 * @param {Operation[number]} step
 * @param {Operation} operation
 */
function append(step, operation) {
    const last = operation.at(-1);
    if (typeof step === "number" ? step === 0 : step.length === 0) return;
    if (typeof step === "number" && typeof last === "number" && step * last > 0)
        operation[operation.length - 1] = last + step;
    else if (typeof step === "string" && typeof last === "string") operation[operation.length - 1] = last + step;
    else operation.push(step);
}

/**
 * Returns the splice that undoes another.
 * @param {Splice} splice
 * @param {string | readonly any[]} before
 * @returns {Splice}
 */
export function inverse({ index, removed, inserted }, before) {
    return { index, removed: inserted.length, inserted: before.slice(index, index + removed) };
}

/**
 * Returns where a place is after a change. It stays after the same item, or after what has replaced that.
 * @param {number} place
 * @param {number} index
 * @param {number} removed
 * @param {number} added
 */
export function movedIndex(place, index, removed, added) {
    return place <= index ? place : Math.max(place - removed, index) + added;
}

/**
 * Returns one operation with the effect of `first` and then `second`.
 * @param {Operation} first
 * @param {Operation} second
 * @returns {Operation}
 */
export function compose(first, second) {
    const [earlier, later] = [[...first].reverse(), [...second].reverse()];
    /** @type {Operation} */
    const result = [];
    while (earlier.length > 0 && later.length > 0) {
        const [step, next] = [earlier[earlier.length - 1], later[later.length - 1]];
        if (typeof next !== "number" || (typeof step === "number" && step < 0)) {
            append((typeof next !== "number" ? later : earlier).pop() ?? 0, result);
            continue;
        }
        const length = typeof step === "number" ? step : step.length;
        const count = Math.min(length, Math.abs(next));
        if (typeof step === "number") append(Math.sign(next) * count, result);
        else if (next > 0) append(step.slice(0, count), result);
        (earlier.pop(), later.pop());
        if (length > count) earlier.push(typeof step === "number" ? step - count : step.slice(count));
        if (Math.abs(next) > count) later.push(next - Math.sign(next) * count);
    }
    for (const step of earlier.concat(later).reverse()) append(step, result);
    return result;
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

    /**
     * Returns this side's index for one that the other side has sent.
     * @param {OperationMessage} message One without an operation.
     * @param {number} place
     */
    receiveIndex(message, place) {
        this.receive(message);
        for (const { index, removed, inserted } of this.#unacknowledged.flatMap(toSplices))
            place = movedIndex(place, index, removed, inserted.length);
        return place;
    }
}
