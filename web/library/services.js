// Shared state and the DHT.
import { conflictsOf, listConflicts } from "./conflicts.js";
import { basisOf } from "./entries.js";
import { checkArgument, checkedOptions, MeshError } from "./errors.js";
import { KeyValue } from "./key-value.js";
import { OrderedCalls } from "./ordered-calls.js";
import { checkName, decodeValue, encodeValue, fromUTF8, toUTF8 } from "./values.js";
import { beginWatch, checkWatcher } from "./watches.js";

/** @typedef {import("./host-client.js").HostClient} HostClient */
/** @typedef {import("./values.js").Value} Value */

const DHT_VALUE_LIMIT = 256 * 1024;
/** The core's limits for shared state. */
const [KEY_LIMIT, VALUE_LIMIT] = [512, 24 * 1024];
/** The milliseconds that the other keys of a write may take to arrive; a guess, many times a usual round trip. */
const ARRIVAL_TIME = 1000;

/** The room's values by key, which gossip spreads to every node. */
export class SharedState extends KeyValue {
    /** @param {HostClient} host */
    constructor(host) {
        super((writes) => {
            host.checkWritable();
            // The core writes each key by itself, and so would refuse a new value after it has deleted the old ones.
            if (writes.some(({ key, bytes }) => toUTF8(key).length > KEY_LIMIT || (bytes?.length ?? 0) > VALUE_LIMIT))
                throw new MeshError("too-large", "in shared state, a key has at most 512 bytes and a value 24 KiB");
            const calls = writes.map((write) => ({ key: write.key, value: write.bytes, basis: basisOf(write) }));
            return host.track(Promise.all(calls.map((args) => host.call("state.set", args))));
        });
        /** @type {import("./conflicts.js").Place} */
        const place = {
            open: () => this,
            dismiss: ([key], dismisses) => host.track(host.call("state.set", { key, basis: { dismisses } })),
        };
        const list = async () => listConflicts(await host.call("state.conflicts", {}), place, [[[], this]]);
        const noteChange = conflictsOf(host).addSource(list, ARRIVAL_TIME);
        /** @type {import("./entries.js").Entry[]} */
        const received = [];
        // Those that arrive together are one change.
        const flush = () => (this.document.entries.confirm(received.splice(0), false), noteChange());
        host.handle(
            "state",
            ({ key, value }) => received.push([fromUTF8(key), value ?? undefined]) === 1 && queueMicrotask(flush),
        );
        host.handle("state.written", noteChange);
        host.handle("ready", () => {
            flush();
            this.markLoaded();
        });
    }
}

/** Where a room without native nodes keeps its DHT and its vault. */
export class Storage {
    #host;

    /** @param {HostClient} host */
    constructor(host) {
        this.#host = host;
    }

    /**
     * Makes this tab and up to four others the permanent replicas, unless the room has some.
     * Exactly one tab must call it.
     * @param {readonly string[]} keys The `key` of each other replica.
     * @returns {Promise<string[]>} The keys of the room's replicas.
     */
    async create(keys = []) {
        checkArgument(Array.isArray(keys), "create() takes an array of keys, such as [peer.key]");
        return this.#host.call("storage.create", { keys: keys.map(checked) });
    }
}

/** Stores each value on several replicas. Every call needs a majority of them. */
export class DHT {
    #host;
    #calls;

    /** @param {HostClient} host */
    constructor(host) {
        this.#host = host;
        this.#calls = new OrderedCalls(host);
    }

    /**
     * @param {string} key
     * @param {Value} value
     * @param {{ ttl?: number }} options `ttl` is in milliseconds. By default the value does not expire.
     */
    async put(key, value, options = {}) {
        const { ttl } = checkedOptions(options, "put", ["ttl"]);
        checkArgument(
            ttl === undefined || (Number.isSafeInteger(ttl) && ttl > 0),
            "ttl is a positive integer of milliseconds",
        );
        const bytes = encodeValue(value);
        if (bytes.length > DHT_VALUE_LIMIT) throw new MeshError("too-large", "a value in the DHT has at most 256 KiB");
        await this.#calls.call("dht.put", { key: checked(key), value: bytes, ttl });
    }

    /**
     * @param {string} key
     * @returns {Promise<Value>} `undefined` if there is none.
     */
    async get(key) {
        return decodeOptional(await this.#calls.call("dht.get", { key: checked(key) }));
    }

    /** @param {string} key */
    async delete(key) {
        await this.#calls.call("dht.put", { key: checked(key), value: null });
    }

    /**
     * Calls `watcher` with a key's value, and then with newer ones. A value that is soon replaced may be skipped.
     * @param {string} key
     * @param {(value: Value) => void} watcher It gets `undefined` if there is no value.
     * @param {import("./watches.js").WatchOptions} [options]
     * @returns {() => void} A function that stops it.
     */
    watch(key, watcher, options = {}) {
        checkWatcher(watcher);
        const { onError } = checkedOptions(options, "watch", ["onError"]);
        const args = { key: checked(key) };
        return beginWatch(this.#host, "storage.watch", args, (bytes) => watcher(decodeOptional(bytes)), onError);
    }
}

/** @param {string} key */
export function checked(key) {
    checkName(key, "a key");
    return key;
}

/** @param {Uint8Array | null} bytes */
export function decodeOptional(bytes) {
    return bytes ? decodeValue(bytes) : undefined;
}
