import { Deletions } from "./deletions.js";
import { basisOf } from "./entries.js";
import { checkArgument, MeshError } from "./errors.js";
import { checkName, toUTF8 } from "./values.js";

const NAME_LIMIT = 64;

/** @typedef {string | [name: string, creator: string]} ChannelName That of an open or of a closed channel. */

/**
 * Further map keys, a kind and its argument. `write` and `clear` then have what the page had seen, and `clear` whether
 * its key is known to hold a CRDT.
 * @typedef {[string[], string, any?, Omit<import("./entries.js").Write, "key">?, boolean?]} Edit
 */

/** What the CRDTs of a channel share. */
class Scope {
    deletions = new Deletions();
    /** @type {((names: string[], write: Promise<void>) => void)[]} */
    deletionWatchers = [];
    /**
     * By the names of a register, as JSON: the last write that is on its way.
     * @type {Map<string, { writer: Address, bytes?: Uint8Array }>}
     */
    pending = new Map();
    isWritable = () => true;
    /** @type {import("./channel-conflicts.js").ChannelConflicts | undefined} */
    conflicts;
    /** @type {import("./sequence-notes.js").SequenceNotes | undefined} */
    notes;
}

/** Where a CRDT is: in a channel, in one of its streams, and under a path of map keys. */
export class Address {
    /** Whether a peer has deleted a key above. */
    hasEnded = false;
    #key = "";
    kind = "";
    #crdts;

    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {ChannelName} channel
     * @param {string[]} names The stream and the keys; empty for the channel itself.
     * @param {Map<string, any>} crdts The channel's CRDTs, so that each is mirrored only once.
     */
    constructor(host, channel, names = [], crdts = new Map(), scope = new Scope()) {
        const name = Array.isArray(channel) ? channel[0] : channel;
        checkName(name, "the name of a channel");
        checkArgument(
            name && toUTF8(name).length <= NAME_LIMIT,
            `the name of a channel must have 1 to ${NAME_LIMIT} bytes`,
        );
        this.host = host;
        this.channel = channel;
        this.channelName = name;
        this.scope = scope;
        this.names = names;
        this.deletions = scope.deletions;
        this.#crdts = crdts;
    }

    /**
     * Returns the CRDT of a type under further names.
     * @template CRDT
     * @param {new (address: Address) => CRDT} Type
     * @param {string} kind
     * @param {string[]} more
     * @returns {CRDT}
     */
    child(Type, kind, ...more) {
        for (const name of more) checkName(name, this.names.length > 0 ? "a key" : `the name of a ${kind}`);
        const names = [...this.names, ...more];
        const key = JSON.stringify([kind, names]);
        if (!this.#crdts.has(key)) {
            const address = new Address(this.host, this.channel, names, this.#crdts, this.scope);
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
        this.host.checkWritable();
        if (!this.scope.isWritable()) throw new MeshError("forbidden", "this tab is no writer of the closed channel");
        checkArgument(!this.hasEnded, "this value was deleted by another writer; get it from its channel again");
    }

    /**
     * Stores a conflict that the core does not see, and returns whether it is new.
     * @param {import("./values.js").Value} lost `undefined` stores it as dismissed.
     * @param {string} cause The same on every node, and another for each conflict of this CRDT.
     */
    async reportLoss(lost, cause) {
        return this.scope.conflicts?.store(this.names, lost, cause);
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
        this.scope.deletionWatchers.push((names, write) => {
            if (names.every((name, index) => name === this.names[index])) watcher(write);
        });
    }

    /**
     * Applies edits atomically, and resolves once they are durable.
     * @param {Edit[]} edits
     * @param {unknown[][]} others Edits of other streams.
     */
    edit(edits, others = []) {
        this.checkWritable();
        const { host, channel, deletions, scope } = this;
        /** @type {[string, { writer: Address, bytes?: Uint8Array }][]} */
        const pending = [];
        /** @type {unknown[][]} */
        const located = edits.map(([keys, kind, argument, basis]) => {
            const [stream, ...path] = [...this.names, ...keys];
            if (!basis) return [stream, path, kind, argument];
            // A map and a register can share a key, and the page has seen what it has just written through the other.
            const name = JSON.stringify([stream, ...path, ...(kind === "clear" ? [argument] : [])]);
            const last = scope.pending.get(name);
            const isOther = last && last.writer !== this && !basis.initial;
            pending.push([name, { writer: this, bytes: basis.bytes }]);
            return [stream, path, kind, argument, basisOf(isOther ? { ...basis, seen: last.bytes } : basis)];
        });
        const cleared = edits.filter(([, kind]) => kind === "clear");
        for (const [keys, , key, , holdsCRDT] of cleared)
            located.push(...deletions.announce([...this.names, ...keys, key], Boolean(holdsCRDT)));
        if (edits.some(([, kind, value]) => value && ["write", "add", "insert"].includes(kind)))
            located.push(...deletions.occupy(this.names));
        const write = host.track(host.call("channel.edit", { channel, edits: located.concat(others), others: 0 }));
        for (const [name, last] of pending) scope.pending.set(name, last);
        const finish = () =>
            pending.forEach(([name, last]) => scope.pending.get(name) === last && scope.pending.delete(name));
        write.then(finish, finish);
        for (const [keys, , key] of cleared)
            for (const watcher of [...scope.deletionWatchers]) watcher([...this.names, ...keys, key], write);
        return write;
    }
}
