// The CRDTs without indices. Each write resolves once it is durable on this device, and `value` shows it by then.
import { checkArgument } from "./errors.js";
import { DELETED } from "./layout.js";
import { isBlank } from "./legacy-merge.js";
import { areEqual, decodeValue, encodeValue, isRelative, isSame } from "./values.js";
import { Watchable } from "./watchable.js";

/** @typedef {import("./address.js").Address} Address */
/** @typedef {import("./values.js").Value} Value */

/**
 * One value, which is written like that of a map's key.
 * @template [Item=Value]
 * @extends {Watchable<Item | undefined>}
 */
export class Register extends Watchable {
    #address;
    /** @type {readonly Item[]} */
    #values = [];
    /** @type {Uint8Array | undefined} */
    #bytes;
    /**
     * What the page has last read, unless it has written since.
     * @type {{ bytes?: Uint8Array } | undefined}
     */
    #read;
    /**
     * The last write that is on its way.
     * @type {{ bytes?: Uint8Array } | undefined}
     */
    #pending;
    /**
     * The values that an earlier library has noted as defaults, which rank below all others.
     * @type {Uint8Array[]}
     */
    #defaults = [];
    #nameOfDefaults;

    /** @param {Address} address */
    constructor(address) {
        super(undefined, address.host);
        this.#address = address;
        address.deletions.add(address, ([before = this.#values]) => ({
            hasShrunk: before.length > 0 && !isSame(before.at(-1), this.current),
            lost: isSame(before.at(-1), this.current) ? this.current : undefined,
            remove: () => ((this.#read = undefined), this.clear()),
        }));
        address.watchDeletion((deletion) => this.#expect(undefined, deletion));
        this.#nameOfDefaults = `default${JSON.stringify(address.names)}`;
        const fail = (/** @type {Error} */ error) => this.markFailed(error);
        // The core reports in the order of the watches.
        address.watch("register", (notes) => (this.#defaults = notes), fail, {
            stream: DELETED,
            path: [this.#nameOfDefaults],
        });
        address.watch("register", (values) => this.#receive(values), fail);
    }

    get value() {
        this.#read = { bytes: this.#bytes };
        return this.current;
    }

    /** All values that were written concurrently. The last one is `value`. */
    get values() {
        this.#read = { bytes: this.#bytes };
        return this.#values;
    }

    /** @param {(value: Item | undefined) => void} watcher */
    watch(watcher) {
        checkArgument(typeof watcher === "function", "watch() takes a function");
        return super.watch((value) => ((this.#read = { bytes: this.#bytes }), watcher(value)));
    }

    /** @param {Item} value */
    async set(value) {
        await this.#write(encodeValue(value));
    }

    async clear() {
        await this.#write(undefined);
    }

    /** @param {Uint8Array[]} values */
    #receive(values) {
        this.#address.deletions.note(this.#address, this.#values);
        const defaults = values.filter((bytes) => this.#defaults.some((other) => areEqual(bytes, other)));
        const blankness = (/** @type {Uint8Array} */ bytes) => Number(isBlank(decodeValue(bytes)));
        defaults.reverse().sort((first, second) => blankness(second) - blankness(first));
        const ranked = [...defaults, ...values.filter((bytes) => !defaults.includes(bytes))];
        [this.#bytes, this.#values] = [ranked.at(-1), ranked.map(decodeValue)];
        this.publish(this.#values.at(-1));
        this.markLoaded();
    }

    /** @param {Uint8Array | undefined} bytes */
    #write(bytes) {
        const read = this.#read;
        this.#read = undefined;
        return this.inOrder(() => {
            const seen = (this.#pending ?? read ?? { bytes: this.#bytes }).bytes;
            const basis = {
                bytes,
                seen,
                isRelative: bytes && isRelative(seen && decodeValue(seen), decodeValue(bytes)),
            };
            const notes = this.#defaults.length > 0 ? [[DELETED, [], "clear", this.#nameOfDefaults]] : [];
            return this.#expect(bytes, this.#address.edit([[[], "write", bytes, basis]], notes));
        });
    }

    /** @type {(bytes: Uint8Array | undefined, write: Promise<void>) => Promise<void>} */
    #expect(bytes, write) {
        const pending = (this.#pending = { bytes });
        const finish = () => void (this.#pending === pending && ([this.#pending, this.#read] = [undefined, undefined]));
        write.then(finish, finish);
        return write;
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
