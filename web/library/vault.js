import { checkArgument, checkedOptions, MeshError } from "./errors.js";
import { OrderedCalls } from "./ordered-calls.js";
import { checked, decodeOptional } from "./services.js";
import { checkName, encodeValue, fromUTF8 } from "./values.js";
import { beginWatch, checkWatcher } from "./watches.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./store.js").VaultWrite} VaultWrite */
/** @typedef {{ name: string, owner: string | null }} ObjectName */

/**
 * @typedef {object} VaultEntry
 * @property {string} name
 * @property {string} owner The owner's key.
 * @property {"private" | "public" | "frozen"} space
 * @property {number} size The bytes of the encoded value.
 * @property {number} [expires] In milliseconds since 1970.
 * @property {Record<string, string>} [metadata]
 */

/** Stores values encrypted on other nodes. An `owner` is a peer's `key`; the default is this node. */
export class Vault {
    #host;
    #calls;
    #key = "";
    /**
     * By name: the last writes of this tab, and those that the profile had made when it joined. The latest comes first.
     * @type {Map<string, VaultWrite[]>}
     */
    #writes = new Map();
    /**
     * For each watch, a function that points it to the object that `get` would read.
     * @type {Set<() => void>}
     */
    #watches = new Set();

    /** @param {import("./host-client.js").HostClient} host */
    constructor(host) {
        this.#host = host;
        this.#calls = new OrderedCalls(host);
        host.handle("ready", ({ key }) => (this.#key = key));
        host.handle("vault.writes", (/** @type {VaultWrite[]} */ writes) => {
            for (const write of writes.sort((first, second) => first.time - second.time)) this.#remember(write);
        });
    }

    /**
     * @param {string} name
     * @param {Value} value
     * @param {{ owner?: string, space?: VaultEntry["space"], ttl?: number, metadata?: Record<string, string> }} options
     *     `ttl` is in milliseconds, or `Infinity`. `list` shows the `metadata`, which is encrypted like the name.
     *     Without them, the value keeps the expiry and the metadata of the one that it replaces.
     */
    async put(name, value, options = {}) {
        const known = ["owner", "space", "ttl", "metadata"];
        const { owner, space = "private", ttl, metadata } = checkedOptions(options, "put", known);
        checkArgument(["private", "public", "frozen"].includes(space), 'a space is "private", "public" or "frozen"');
        checkArgument(
            ttl === undefined || ttl === Infinity || (Number.isSafeInteger(ttl) && ttl > 0),
            "ttl is a positive integer of milliseconds",
        );
        const isObject = typeof metadata === "object" && metadata !== null && !Array.isArray(metadata);
        checkArgument(metadata === undefined || isObject, "metadata is an object of strings");
        const pairs = Object.entries(metadata ?? {}).flat();
        for (const text of pairs) checkName(text, "a key or value of metadata");
        const extras = { ...(ttl && { ttl: Math.min(ttl, 2 ** 40) }), ...(metadata && { metadata: pairs }) };
        await this.#write("vault.put", { ...object(name, owner), value: encodeValue(value), space, ...extras });
    }

    /**
     * Without an `owner`, it also finds what another tab of the profile has saved under that name.
     * @param {string} name
     * @param {{ owner?: string }} options
     * @returns {Promise<Value>} `undefined` if there is none.
     */
    async get(name, options = {}) {
        const { owner } = checkedOptions(options, "get", ["owner"]);
        const named = object(name, owner);
        return decodeOptional(await this.#calls.call("vault.get", named, () => this.#read(named)));
    }

    /**
     * @param {string} name
     * @param {{ owner?: string }} options
     */
    async delete(name, options = {}) {
        const { owner } = checkedOptions(options, "delete", ["owner"]);
        await this.#write("vault.delete", object(name, owner));
    }

    /**
     * @param {string} name
     * @param {string} key A peer's `key`.
     * @param {"reader" | "writer"} [role]
     */
    async grant(name, key, role = "reader") {
        checkArgument(role === "reader" || role === "writer", 'a role is "reader" or "writer"');
        await this.#write("vault.grant", { ...object(name), key: checked(key), role });
    }

    /**
     * @param {string} name
     * @param {string} key A peer's `key`.
     */
    async revoke(name, key) {
        await this.#write("vault.revoke", { ...object(name), key: checked(key) });
    }

    /**
     * Lists by name the objects that this tab's key owns or was granted, or all of one `owner` that it can read.
     * @param {{ owner?: string, prefix?: string }} options
     * @returns {Promise<VaultEntry[]>}
     */
    async list(options = {}) {
        const { owner, prefix = "" } = checkedOptions(options, "list", ["owner", "prefix"]);
        checkName(prefix, "a prefix");
        const args = { prefix, owner: owner === undefined ? null : checked(owner) };
        await this.#calls.settled();
        /** @type {(Omit<VaultEntry, "name" | "metadata"> & { name: Uint8Array, metadata?: Uint8Array[] })[]} */
        const found = await this.#host.call("vault.list", args);
        return found
            .map(({ metadata, ...entry }) => ({
                ...entry,
                name: fromUTF8(entry.name),
                ...(metadata && { metadata: decodeMetadata(metadata) }),
            }))
            .sort((first, second) => compare(first.name, second.name) || compare(first.owner, second.owner));
    }

    /**
     * Calls `watcher` with an object's value, and then with newer ones. A value that is soon replaced may be skipped.
     * @param {string} name
     * @param {(value: Value) => void} watcher It gets `undefined` if there is no value.
     * @param {{ owner?: string, onError?: (error: MeshError) => void }} options
     * @returns {() => void} A function that stops it.
     */
    watch(name, watcher, options = {}) {
        checkWatcher(watcher);
        const { owner, onError } = checkedOptions(options, "watch", ["owner", "onError"]);
        const named = object(name, owner);
        let reader = this.#otherWriter(named);
        const begin = () => {
            const args = { name, owner: named.owner ?? reader ?? null, reader: reader ?? null };
            return beginWatch(this.#host, "storage.watch", args, (bytes) => watcher(decodeOptional(bytes)), onError);
        };
        let stop = begin();
        const update = () => {
            if (reader === this.#otherWriter(named)) return;
            reader = this.#otherWriter(named);
            stop();
            stop = begin();
        };
        this.#watches.add(update);
        return () => {
            this.#watches.delete(update);
            stop();
        };
    }

    /** @param {ObjectName} named */
    async #read(named) {
        const other = this.#otherWriter(named);
        const asOther = { ...named, owner: named.owner ?? other, reader: other };
        const readAsOther = () => this.#host.call("vault.get", asOther);
        if (other && named.owner === null) return readAsOther();
        return this.#host.call("vault.get", named).catch((/** @type {MeshError} */ error) => {
            if (other && error.code === "forbidden") return readAsOther();
            throw error;
        });
    }

    /**
     * @param {string} method
     * @param {ObjectName & Record<string, unknown>} args
     */
    #write(method, args) {
        return this.#calls.call(method, args, async () => {
            const other = args.owner === null && method !== "vault.put" ? this.#otherWriter(args) : undefined;
            const message = `the latest object of this name is another tab's; join with the option key: "${other}"`;
            await this.#host.call(method, args).catch(async (/** @type {MeshError} */ error) => {
                const isOthers = other && error.code === "not-found" && (await this.#read(args));
                throw isOthers ? new MeshError("other-keys", message) : error;
            });
            if (other) this.#host.report(new MeshError("other-keys", message));
            if (method === "vault.put" || method === "vault.delete") await this.#note(args);
        });
    }

    /**
     * Saves which key has written an object. It follows all known writes, whatever the clock says.
     * @param {ObjectName} named
     */
    #note({ name, owner }) {
        const time = Math.max(Date.now(), (this.#writes.get(name)?.[0].time ?? 0) + 1);
        const write = { name, owner: owner ?? this.#key, writer: this.#key, time };
        this.#remember(write);
        for (const update of this.#watches) update();
        return this.#host.request((call) => ["vault.note", call, write]);
    }

    /** @param {VaultWrite} write */
    #remember(write) {
        const others = this.#writes.get(write.name) ?? [];
        const kept = others.filter(({ owner, writer }) => owner !== write.owner || writer !== write.writer);
        this.#writes.set(write.name, [write, ...kept]);
    }

    /**
     * Returns the key that has written an object last, if it is another one of the profile.
     * @param {ObjectName} named Without an owner, the objects count whose writers own them.
     */
    #otherWriter({ name, owner }) {
        const writer = this.#writes.get(name)?.find((write) => write.owner === (owner ?? write.writer))?.writer;
        return writer === this.#key ? undefined : writer;
    }
}

/**
 * @param {string} name
 * @param {string} [owner]
 */
function object(name, owner) {
    checkName(name, "the name of an object");
    return { name, owner: owner === undefined ? null : checked(owner) };
}

/**
 * @param {string} first
 * @param {string} second
 */
function compare(first, second) {
    return Number(first > second) - Number(first < second);
}

/**
 * @param {Uint8Array[]} pairs Keys and their values in turn.
 * @returns {Record<string, string>}
 */
function decodeMetadata(pairs) {
    const texts = pairs.map((bytes) => fromUTF8(bytes));
    return Object.fromEntries(texts.flatMap((text, index) => (index % 2 === 0 ? [[text, texts[index + 1]]] : [])));
}
