import { Address } from "./address.js";
import { ChannelConflicts, CONFLICTS } from "./channel-conflicts.js";
import { Counter, Log, Register, SharedSet } from "./crdts.js";
import { Emitter } from "./emitter.js";
import { DELETED } from "./layout.js";
import { SEQUENCE_NOTES, SequenceNotes } from "./sequence-notes.js";
import { List, SharedText } from "./sequences.js";
import { SharedMap } from "./shared-map.js";
import { decodeValue, encodeValue, fromUTF8 } from "./values.js";
import { Watchable } from "./watchable.js";

/** @typedef {import("./address.js").ChannelName} ChannelName */
/** @typedef {import("./host-client.js").HostClient} HostClient */
/** @typedef {import("./values.js").Value} Value */

/**
 * An edit that was applied.
 * @typedef {object} ChannelOperation
 * @property {string} author
 * @property {number} sequence The number of its batch among the author's.
 * @property {string} stream
 * @property {string[]} keys The keys of the maps around the CRDT, as they are stored.
 * @property {string} kind
 * @property {number} time Milliseconds since 1970, by the author's clock.
 * @property {Record<string, number>} clock The vector clock: how much of each author its author had seen.
 * @property {boolean} local Whether this node is the author.
 */

/**
 * An edit in the history of a channel.
 * @typedef {object} Revision
 * @property {string} id
 * @property {string} author
 * @property {number} time Milliseconds since 1970.
 * @property {string} stream
 * @property {string[]} keys The keys of the maps around the CRDT, as they are stored.
 * @property {string} type
 * @property {string} operation
 * @property {(Value | undefined)[]} values An erased one is `undefined`.
 * @property {number | null} amount What it adds to a counter, or how many bytes or items it removes.
 */

/**
 * The CRDTs of each type that share a name, as they are stored.
 * @typedef {object} PastContent
 * @property {Value | undefined} register
 * @property {number} counter
 * @property {Value[]} set
 * @property {Value[]} log
 * @property {Value[]} list
 * @property {string} text
 * @property {Record<string, PastContent>} map
 */

/**
 * A set of named CRDTs, which every node that opens the channel stores and can edit, also offline.
 * @extends {Emitter<{ operation: [ChannelOperation] }>}
 */
export class Channel extends Emitter {
    #address;
    #isTraced = false;

    /**
     * @param {HostClient} host
     * @param {string} name
     * @param {string} ownId
     * @param {string} [creator] Only for a closed channel.
     */
    constructor(host, name, ownId, creator) {
        super(["operation"]);
        /** @type {ChannelName} */
        const channel = creator === undefined ? name : [name, creator];
        this.#address = new Address(host, channel);
        /** @readonly */
        this.name = name;
        /** @readonly */
        this.presence = new Presence(host, channel, ownId);
        host.call("channel.open", { channel }).catch((error) => host.report(error));
        const { scope } = this.#address;
        const conflicts = (scope.conflicts = new ChannelConflicts(this.#address));
        scope.notes = new SequenceNotes(this.#address);
        scope.isWritable = () => this.isWritable;
        host.handle("written", (event) => isAbout(channel, event) && conflicts.noteChange());
        host.handle("operation", (event) => {
            if (!isAbout(channel, event)) return;
            const { author, sequence, time, edits, clock } = event;
            for (const [stream, kind, keys] of edits) {
                if ([DELETED, CONFLICTS, SEQUENCE_NOTES].includes(asText(stream))) continue;
                const local = author === ownId;
                this.emit("operation", {
                    author,
                    sequence,
                    stream: asText(stream),
                    keys: keys.map(asText),
                    kind,
                    time,
                    clock: Object.fromEntries(clock),
                    local,
                });
            }
        });
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {Register<Inner>}
     */
    register(name) {
        return this.#address.child(Register, "register", name);
    }

    /** @param {string} name */
    counter(name) {
        return this.#address.child(Counter, "counter", name);
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {SharedSet<Inner>}
     */
    set(name) {
        return this.#address.child(SharedSet, "set", name);
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {Log<Inner>}
     */
    log(name) {
        return this.#address.child(Log, "log", name);
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {List<Inner>}
     */
    list(name) {
        return this.#address.child(List, "list", name);
    }

    /** @param {string} name */
    text(name) {
        return this.#address.child(SharedText, "text", name);
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {SharedMap<Inner>}
     */
    map(name) {
        return this.#address.child(SharedMap, "map", name);
    }

    /**
     * Lists who has changed what and when, oldest first. It needs the whole build.
     * @param {{ stream?: string, after?: string, limit?: number }} [options] `after` is the id of an edit.
     * @returns {Promise<Revision[]>}
     */
    async history(options = {}) {
        const { stream, after, limit = 1000 } = options;
        const { host, channel } = this.#address;
        /** @type {any[]} */
        const found = await host.call("channel.history", { channel, stream, after, limit });
        return found.map((edit) => ({
            ...edit,
            stream: asText(edit.stream),
            keys: edit.keys.map(asText),
            values: edit.values.map(edit.type === "text" ? asText : storedValue),
        }));
    }

    /**
     * Returns what a name held at an earlier time, or `undefined` if that is erased. It needs the whole build.
     * @param {Date | number} time
     * @param {string} name
     * @returns {Promise<PastContent | undefined>}
     */
    async at(time, name) {
        const { host, channel } = this.#address;
        const found = await host.call("channel.at", { channel, stream: name, time: Math.floor(+time) });
        return found ? pastContent(found) : undefined;
    }

    /**
     * Is false if the channel's roles are known to forbid this node's edits.
     * @protected
     */
    get isWritable() {
        return true;
    }

    /** @protected */
    listenerAdded() {
        const { host, channel } = this.#address;
        if (!this.#isTraced) host.call("channel.trace", { channel, on: true }).catch((error) => host.report(error));
        this.#isTraced = true;
        return [];
    }
}

/**
 * What the other nodes in a channel say about themselves, such as their cursors, by id. It is not stored.
 * @extends {Watchable<Readonly<Record<string, Value>>>}
 */
export class Presence extends Watchable {
    #host;
    #channel;

    /**
     * @param {HostClient} host
     * @param {ChannelName} channel
     * @param {string} ownId
     */
    constructor(host, channel, ownId) {
        super({});
        this.#host = host;
        this.#channel = channel;
        /** @type {(peer: string, status?: Uint8Array | null) => void} */
        const update = (peer, status) => {
            if (peer === ownId || (!status?.length && !(peer in this.value))) return;
            const others = Object.entries(this.value).filter(([id]) => id !== peer);
            this.publish(Object.fromEntries(status?.length ? [...others, [peer, decodeValue(status)]] : others));
        };
        host.handle("presence", (event) => isAbout(channel, event) && update(event.peer, event.status));
        host.handle("leave", ({ peer }) => update(peer));
        this.markLoaded();
    }

    /** @param {Value} value At most 16 KiB; `null` withdraws it. */
    async set(value) {
        const status = value === null ? new Uint8Array() : encodeValue(value);
        await this.#host.call("channel.appear", { channel: this.#channel, status });
    }
}

/**
 * @param {ChannelName} channel
 * @param {{ channel: string | Uint8Array, creator: string | null }} event
 */
function isAbout(channel, event) {
    const [name, creator] = Array.isArray(channel) ? channel : [channel, null];
    return asText(event.channel) === name && event.creator === creator;
}

/** @param {Uint8Array | null} bytes */
function storedValue(bytes) {
    return bytes ? decodeValue(bytes) : undefined;
}

/**
 * @param {any} found
 * @returns {PastContent}
 */
function pastContent({ register, counter, set, log, list, text, map }) {
    /** @type {[Uint8Array, unknown][]} */
    const entries = map;
    return {
        register: storedValue(register),
        counter,
        set: set.map(decodeValue),
        log: log.map(decodeValue),
        list: list.map(decodeValue),
        text: asText(text),
        map: Object.fromEntries(entries.map(([key, inner]) => [asText(key), pastContent(inner)])),
    };
}

/** @param {string | Uint8Array} name */
function asText(name) {
    return typeof name === "string" ? name : fromUTF8(name);
}
