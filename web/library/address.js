import { mergeContext } from "./conflicts.js";
import { Deletions } from "./deletions.js";
import { checkArgument } from "./errors.js";
import { areEqual, checkName, toUTF8 } from "./values.js";

const NAME_LIMIT = 64;

/** @typedef {string | [name: string, creator: string]} ChannelName That of an open or of a closed channel. */

/** Where a CRDT is: in a channel, in one of its streams, and under a path of map keys. */
export class Address {
    isCausal = true;
    /** Half of a channel's message, which leaves room for the path and a piece of the value. */
    keyLimit = 16 * 1024;
    /** The core's limit. */
    valueLimit = 8 * 1024 * 1024;
    /** Whether a peer has deleted a key above. */
    hasEnded = false;
    #key = "";
    kind = "";
    #crdts;
    #deletionWatchers;

    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {ChannelName} channel
     * @param {string[]} names The stream and the keys; empty for the channel itself.
     * @param {Map<string, any>} crdts The channel's CRDTs, so that each is mirrored only once.
     * @param {((names: string[], write: Promise<void>) => void)[]} deletionWatchers Those of the whole channel.
     * @param {Deletions} deletions Likewise.
     */
    constructor(host, channel, names = [], crdts = new Map(), deletionWatchers = [], deletions = new Deletions()) {
        const name = Array.isArray(channel) ? channel[0] : channel;
        checkName(name, "the name of a channel");
        checkArgument(
            name && toUTF8(name).length <= NAME_LIMIT,
            `the name of a channel must have 1 to ${NAME_LIMIT} bytes`,
        );
        this.host = host;
        this.channel = channel;
        this.channelName = name;
        this.scope = JSON.stringify(channel);
        this.names = names;
        this.deletions = deletions;
        this.#crdts = crdts;
        this.#deletionWatchers = deletionWatchers;
    }

    /**
     * Returns the CRDT of a type under one more name.
     * @template CRDT
     * @param {new (address: Address) => CRDT} Type
     * @param {string} kind
     * @param {string} name
     * @returns {CRDT}
     */
    child(Type, kind, name) {
        checkName(name, this.names.length > 0 ? "a key" : `the name of a ${kind}`);
        const names = [...this.names, name];
        const key = JSON.stringify([kind, names]);
        if (!this.#crdts.has(key)) {
            const { host, channel, deletions } = this;
            const address = new Address(host, channel, names, this.#crdts, this.#deletionWatchers, deletions);
            address.#key = key;
            address.kind = kind;
            address.hasEnded = this.hasEnded;
            this.#crdts.set(key, new Type(address));
        }
        return this.#crdts.get(key);
    }

    /** Makes the CRDT here refuse edits, because they would land in another value. `child` then makes a new one. */
    end() {
        this.hasEnded = true;
        this.#crdts.delete(this.#key);
        this.#crdts = new Map();
    }

    checkWritable() {
        checkArgument(!this.hasEnded, "this value was deleted by another writer; get it from its channel again");
    }

    /** @param {import("./values.js").Value} lost */
    reportLoss(lost, isDefault = false) {
        const conflict = { channel: this.channelName, path: [...this.names], lost, isDefault };
        queueMicrotask(() => mergeContext(this.host).report?.(conflict));
    }

    /**
     * Whether a former value of a map key is still among its concurrent values.
     * @param {string} key
     * @param {Uint8Array} bytes
     */
    async hasLost(key, bytes) {
        return (await this.rivalsOf(key)).some((value) => areEqual(value, bytes));
    }

    /** @param {string} key */
    async rivalsOf(key) {
        const register = { ...this.describe("register"), path: [...this.names.slice(1), key] };
        /** @type {Uint8Array[]} */
        const values = await this.host.readOnce(register).catch(() => []);
        return values.slice(0, -1);
    }

    /**
     * The arguments of the call `channel.watch`.
     * @param {string} type
     */
    describe(type) {
        return { channel: this.channel, stream: this.names[0], path: this.names.slice(1), type };
    }

    /**
     * @param {string} type
     * @param {(value: any) => void} receive
     * @param {(error: Error) => void} fail
     * @param {{ stream: string, path: string[] }} [place] Another one in this channel.
     */
    watch(type, receive, fail, place) {
        this.host
            .watch((call) => ["call", call, "channel.watch", { ...this.describe(type), ...place }], receive)
            .catch((error) => {
                fail(error);
                if (!place) this.host.report(error);
            });
    }

    /**
     * Calls `watcher` as soon as this page deletes a map key on the path to this address.
     * @param {(write: Promise<void>) => void} watcher
     */
    watchDeletion(watcher) {
        this.#deletionWatchers.push((names, write) => {
            if (names.every((name, index) => name === this.names[index])) watcher(write);
        });
    }

    /**
     * Applies edits atomically, and resolves once they are durable.
     * @param {[string[], string, ...unknown[]][]} edits Each has further map keys, a kind and its arguments.
     *     After its key, `clear` says whether that is known to hold a CRDT.
     * @param {unknown[][]} others Edits of other streams.
     */
    edit(edits, others = []) {
        this.checkWritable();
        const [stream, ...path] = this.names;
        const located = edits.map(([keys, ...edit]) => [stream, [...path, ...keys], ...edit]).concat(others);
        const { host, channel, deletions } = this;
        for (const [keys, kind, key, holdsCRDT] of edits)
            if (kind === "clear")
                located.push(...deletions.announce([...this.names, ...keys, String(key)], !!holdsCRDT));
        if (edits.some(([, kind, value]) => value && ["write", "add", "insert"].includes(kind)))
            located.push(...deletions.occupy(this.names));
        const write = host.track(host.call("channel.edit", { channel, edits: located, others: 0 }));
        for (const [keys, kind, key] of edits) {
            if (kind !== "clear") continue;
            for (const watcher of [...this.#deletionWatchers]) watcher([...this.names, ...keys, String(key)], write);
        }
        return write;
    }
}
