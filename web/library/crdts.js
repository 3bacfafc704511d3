// The CRDTs without indices. Each write resolves once it is durable on this device, and `value` shows it by then.
import { checkArgument } from "./errors.js";
import { isSame } from "./merge.js";
import { areEqual, decodeValue, encodeValue } from "./values.js";
import { Watchable } from "./watchable.js";

/** @typedef {import("./address.js").Address} Address */
/** @typedef {import("./values.js").Value} Value */

/**
 * One value, of which the latest write wins.
 * @template [Item=Value]
 * @extends {Watchable<Item | undefined>}
 */
export class Register extends Watchable {
    #address;
    /** @type {readonly Item[]} */
    #values = [];

    /** @param {Address} address */
    constructor(address) {
        super(undefined);
        this.#address = address;
        address.deletions.add(address, ([before = this.#values]) => ({
            hasShrunk: before.length > 0 && !isSame(before.at(-1), this.value),
            lost: isSame(before.at(-1), this.value) ? this.value : undefined,
            remove: () => this.clear(),
        }));
        address.watch(
            "register",
            (values) => {
                address.deletions.note(address, this.#values);
                this.#values = values.map(decodeValue);
                const isShown = (/** @type {Value} */ value) => isSame(value, this.value);
                if (this.#values.some(isShown) && !isShown(this.#values.at(-1))) address.reportLoss(this.value);
                this.publish(this.#values.at(-1));
                this.markLoaded();
            },
            (error) => this.markFailed(error),
        );
    }

    /** All values that were written concurrently. The last one is `value`. */
    get values() {
        return this.#values;
    }

    /** @param {Item} value */
    async set(value) {
        await this.#address.edit([[[], "write", encodeValue(value)]]);
    }

    async clear() {
        await this.#address.edit([[[], "write", null]]);
    }
}

/**
 * An integer to which all additions count.
 * @extends {Watchable<number>}
 */
export class Counter extends Watchable {
    #address;

    /** @param {Address} address */
    constructor(address) {
        super(0);
        this.#address = address;
        address.deletions.add(address, ([before = this.value]) => ({
            hasShrunk: before !== 0 && before !== this.value,
            lost: (before && this.value) || undefined,
            remove: () => this.reset(),
        }));
        address.watch(
            "counter",
            (value) => {
                address.deletions.note(address, this.value);
                this.publish(value);
                this.markLoaded();
            },
            (error) => this.markFailed(error),
        );
    }

    async add(amount = 1) {
        checkArgument(Number.isSafeInteger(amount), `a counter adds integers, not ${String(amount)}`);
        await this.#address.edit([[[], "add", amount]]);
    }

    /** Cancels the additions that this node has seen. */
    async reset() {
        await this.#address.edit([[[], "reset"]]);
    }
}

/**
 * A set whose elements compare by value. An addition wins over a concurrent deletion.
 * @template [Item=Value]
 * @extends {Watchable<readonly Item[]>}
 */
export class SharedSet extends Watchable {
    #address;
    /** @type {Uint8Array[]} */
    #elements = [];

    /** @param {Address} address */
    constructor(address) {
        super([]);
        this.#address = address;
        address.deletions.add(address, (/** @type {(readonly Item[])[]} */ [before = this.value]) => {
            const kept = before.filter((value) => this.has(value));
            return {
                hasShrunk: kept.length < before.length,
                lost: kept.length > 0 ? kept : undefined,
                remove: () => Promise.all(kept.map((value) => this.delete(value))),
            };
        });
        address.watch(
            "set",
            (elements) => {
                address.deletions.note(address, this.value);
                this.#elements = elements;
                this.publish(elements.map(decodeValue));
                this.markLoaded();
            },
            (error) => this.markFailed(error),
        );
    }

    /** @param {Item} value */
    has(value) {
        const bytes = encodeValue(value);
        return this.#elements.some((element) => areEqual(element, bytes));
    }

    /** @param {Item} value */
    async add(value) {
        await this.#address.edit([[[], "insert", encodeValue(value)]]);
    }

    /** @param {Item} value */
    async delete(value) {
        await this.#address.edit([[[], "remove", encodeValue(value)]]);
    }
}

/**
 * @template [Item=Value]
 * @typedef {object} LogEntry
 * @property {string} id The same on every node.
 * @property {string} author The id of the node that signed it.
 * @property {number} time Milliseconds since 1970, by the author's clock.
 * @property {Item} value
 */

/**
 * Entries in the same order on every node. A late entry may sort before existing ones.
 * @template [Item=Value]
 * @extends {Watchable<readonly LogEntry<Item>[]>}
 */
export class Log extends Watchable {
    #address;

    /** @param {Address} address */
    constructor(address) {
        super([]);
        this.#address = address;
        address.watch(
            "log",
            (/** @type {{ from: number, entries: LogEntry[] }} */ { from, entries }) => {
                this.publish(
                    this.value
                        .slice(0, from)
                        .concat(entries.map((entry) => ({ ...entry, value: decodeValue(entry.value) }))),
                );
                this.markLoaded();
            },
            (error) => this.markFailed(error),
        );
    }

    /** @param {Item} value */
    async append(value) {
        await this.#address.edit([[[], "append", encodeValue(value)]]);
    }
}
