// Shared state, the DHT, the vault and Raft.
import { checkArgument, checkedOptions, MeshError } from "./errors.js";
import { KeyValue } from "./key-value.js";
import { checkName, decodeValue, encodeValue, fromUTF8, toUTF8 } from "./values.js";

/** @typedef {import("./host-client.js").HostClient} HostClient */
/** @typedef {import("./values.js").Value} Value */

/** The core's limits of shared state, in bytes. */
const [KEY_LIMIT, VALUE_LIMIT] = [512, 24 * 1024];
const DHT_VALUE_LIMIT = 256 * 1024;

/** The room's values by key, which gossip spreads to every node. */
export class SharedState extends KeyValue {
    #host;

    /** @param {HostClient} host */
    constructor(host) {
        super((assignments) => {
            // The core writes each key by itself, and so would refuse a new value after it has deleted the old ones.
            for (const [key, value] of assignments) {
                if (toUTF8(key).length > KEY_LIMIT || (value?.length ?? 0) > VALUE_LIMIT)
                    throw new MeshError("too-large", "in shared state, a key has at most 512 bytes and a value 24 KiB");
            }
            return host.track(Promise.all(assignments.map(([key, value]) => host.call("state.set", { key, value }))));
        });
        this.#host = host;
        /** @type {import("./key-value.js").Assignment[]} */
        const received = [];
        // Those that arrive together are one change.
        const flush = () => this.confirm(received.splice(0), false);
        host.handle(
            "state",
            ({ key, value }) => received.push([fromUTF8(key), value ?? null]) === 1 && queueMicrotask(flush),
        );
        host.handle("ready", () => {
            flush();
            this.markLoaded();
        });
    }

    noteIdentities() {
        this.#host.tell("identities");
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

/** The errors that a call gets after it has waited in vain for other nodes. */
const OUTAGES = ["unavailable", "no-replicas", "no-raft-group"];

/** Makes each call wait for the earlier ones with its key, because replicas order concurrent calls as they like. */
class OrderedCalls {
    #host;
    /** @type {Map<string, Promise<unknown>>} */
    #latest = new Map();

    /** @param {HostClient} host */
    constructor(host) {
        this.#host = host;
    }

    /**
     * @param {string} method
     * @param {{ name?: string, key?: string } & Record<string, unknown>} args
     * @returns {Promise<any>}
     */
    call(method, args) {
        const key = args.name ?? args.key ?? "";
        const send = () => this.#host.call(method, args);
        const sendAfter = (/** @type {MeshError} */ error) => {
            // Otherwise the timeouts of a queue would add up, and a write could overtake one of unknown outcome.
            if (error.code !== "outcome-unknown") return OUTAGES.includes(error.code) ? Promise.reject(error) : send();
            throw new MeshError("unavailable", "the outcome of an earlier call with this key is unknown");
        };
        const result = this.#latest.get(key)?.then(send, sendAfter) ?? send();
        const finish = () => this.#latest.get(key) === result && this.#latest.delete(key);
        this.#latest.set(key, result);
        result.then(finish, finish);
        if (!method.endsWith(".get")) this.#host.trackRemote(result);
        return result;
    }
}

/** Stores each value on several replicas. Every call needs a majority of them. */
export class DHT {
    #calls;

    /** @param {HostClient} host */
    constructor(host) {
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
}

/** Stores values encrypted on other nodes. An `owner` is a peer's `key`; the default is this node. */
export class Vault {
    #calls;

    /** @param {HostClient} host */
    constructor(host) {
        this.#calls = new OrderedCalls(host);
    }

    /**
     * @param {string} name
     * @param {Value} value
     * @param {{ owner?: string, space?: "private" | "public" | "frozen" }} options
     */
    async put(name, value, options = {}) {
        const { owner, space = "private" } = checkedOptions(options, "put", ["owner", "space"]);
        checkArgument(["private", "public", "frozen"].includes(space), 'a space is "private", "public" or "frozen"');
        await this.#calls.call("vault.put", { ...object(name, owner), value: encodeValue(value), space });
    }

    /**
     * @param {string} name
     * @param {{ owner?: string }} options
     * @returns {Promise<Value>} `undefined` if there is none.
     */
    async get(name, options = {}) {
        const { owner } = checkedOptions(options, "get", ["owner"]);
        return decodeOptional(await this.#calls.call("vault.get", object(name, owner)));
    }

    /**
     * @param {string} name
     * @param {{ owner?: string }} options
     */
    async delete(name, options = {}) {
        const { owner } = checkedOptions(options, "delete", ["owner"]);
        await this.#calls.call("vault.delete", object(name, owner));
    }

    /**
     * @param {string} name
     * @param {string} key A peer's `key`.
     * @param {"reader" | "writer"} [role]
     */
    async grant(name, key, role = "reader") {
        checkArgument(role === "reader" || role === "writer", 'a role is "reader" or "writer"');
        await this.#calls.call("vault.grant", { ...object(name), key: checked(key), role });
    }

    /**
     * @param {string} name
     * @param {string} key A peer's `key`.
     */
    async revoke(name, key) {
        await this.#calls.call("vault.revoke", { ...object(name), key: checked(key) });
    }
}

/** A linearizable key-value store. Every call needs a majority of the voters. */
export class Raft {
    #host;
    #calls;
    #room;

    /**
     * @param {HostClient} host
     * @param {import("./channel-room.js").ChannelRoom} room
     */
    constructor(host, room) {
        this.#host = host;
        this.#calls = new OrderedCalls(host);
        this.#room = room;
    }

    /** The leader's id, if one is known. The room's event `status` reports changes. */
    get leader() {
        return this.#room.status.leader;
    }

    get isLeader() {
        return this.leader === this.#room.id;
    }

    /** Starts the group of a room without native nodes. Exactly one tab must call it, once. */
    async create() {
        await this.#host.call("raft.create", {});
    }

    /**
     * @param {string} key
     * @returns {Promise<Value>} `undefined` if there is none.
     */
    async get(key) {
        return decodeOptional(await this.#calls.call("raft.get", { key: checked(key) }));
    }

    /**
     * @param {string} key
     * @param {Value} value
     */
    async set(key, value) {
        await this.#calls.call("raft.put", { key: checked(key), value: encodeValue(value) });
    }

    /** @param {string} key */
    async delete(key) {
        await this.#calls.call("raft.delete", { key: checked(key) });
    }

    /**
     * Sets a value only if the present one equals `expected`, and returns whether it did.
     * @param {string} key
     * @param {Value} expected `undefined` if the key must have no value.
     * @param {Value} value
     * @returns {Promise<boolean>}
     */
    async compareAndSwap(key, expected, value) {
        const before = expected === undefined ? null : encodeValue(expected);
        return this.#calls.call("raft.swap", { key: checked(key), expected: before, value: encodeValue(value) });
    }
}

/** @param {string} key */
function checked(key) {
    checkName(key, "a key");
    return key;
}

/**
 * @param {string} name
 * @param {string} [owner]
 */
function object(name, owner) {
    checkName(name, "the name of an object");
    return { name, owner: owner === undefined ? null : checked(owner) };
}

/** @param {Uint8Array | null} bytes */
function decodeOptional(bytes) {
    return bytes ? decodeValue(bytes) : undefined;
}
