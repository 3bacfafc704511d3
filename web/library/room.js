import { ChannelRoom } from "./channel-room.js";
import { checkArgument } from "./errors.js";
import { Inbox } from "./inbox.js";
import { IncomingStreams } from "./incoming-streams.js";
import { Media } from "./media.js";
import { Topic } from "./messages.js";
import { Raft } from "./raft.js";
import { DHT, SharedState, Storage } from "./services.js";
import { Vault } from "./vault.js";

/** @typedef {import("./values.js").Value} Value */

/** A room with peers, channels, messages, shared state, the DHT, the vault, Raft and media. */
export class Room extends ChannelRoom {
    #host;
    #incoming;
    #inbox;
    /** @type {Set<string>} */
    #blocked = new Set();
    /** @type {Map<string, Topic>} */
    #topics = new Map();

    /** @param {import("./session.js").Session} session */
    constructor(session) {
        super(session, ["message", "stream", "streamend", "media"]);
        const { host, connections } = session;
        this.#host = host;
        /** @readonly */
        this.state = new SharedState(host);
        /** @readonly */
        this.storage = new Storage(host);
        /** @readonly */
        this.dht = new DHT(host);
        /** @readonly */
        this.vault = new Vault(host);
        /** @readonly */
        this.raft = new Raft(host, this);
        /** @readonly */
        this.media = new Media(session, this, (status) => this.emit("media", status));
        this.#incoming = new IncomingStreams(connections, (type, stream, from) => this.emit(type, stream, from));
        this.#inbox = new Inbox(host);
        this.#inbox.add({
            topic: "",
            // The released type of the event has only the first two arguments.
            receive: (...args) => Reflect.apply(this.emit, this, ["message", ...args]),
            isActive: () => this.listenerCount("message") > 0,
        });
    }

    /**
     * Sends a message, which peers receive as the event `message`.
     * A broadcast resolves when it is queued for every peer, and a message with `to` when a listener of each has it.
     * @param {import("./values.js").Value} data
     * @param {import("./messages.js").SendOptions} [options]
     */
    send(data, options) {
        return this.topic("").send(data, options);
    }

    /**
     * Like `send`, to one peer or to all, and returns the message's id.
     * @param {import("./values.js").Value} data
     * @param {{ to?: string, sealed?: boolean }} [options]
     */
    post(data, options) {
        return this.topic("").post(data, options);
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {Topic<Inner>}
     */
    topic(name) {
        const topic = this.#topics.get(name) ?? new Topic(this.#host, this.#inbox, name);
        this.#topics.set(name, topic);
        return topic;
    }

    /**
     * Ends the link with a peer, and hides the peer, its messages and its presence until the room closes.
     * Its edits still arrive through other peers.
     * @param {string} id The peer need not be present.
     */
    async block(id) {
        await this.#host.call("block", { peer: encodeId(id), on: true });
        this.#blocked.add(id);
        this.#inbox.dropMessagesOf(id);
    }

    /** @param {string} id */
    async unblock(id) {
        await this.#host.call("block", { peer: encodeId(id), on: false });
        this.#blocked.delete(id);
    }

    /** The ids of the blocked peers. */
    get blocked() {
        return [...this.#blocked];
    }

    /** @protected */
    get hasState() {
        return this.state.keys().length > 0;
    }

    /**
     * @protected
     * @param {keyof import("./channel-room.js").RoomEvents} type
     * @returns {unknown[][]}
     */
    listenerAdded(type) {
        if (type === "message") this.#inbox.noteListener("");
        return type === "stream" ? this.#incoming.list() : super.listenerAdded(type);
    }
}

/** @param {string} id */
function encodeId(id) {
    checkArgument(
        typeof id === "string" && /^n[1-9]\d*$/.test(id) && BigInt(id.slice(1)) < 2n ** 64n,
        "name a peer by its id, such as peer.id",
    );
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setBigUint64(0, BigInt(id.slice(1)), true);
    return bytes;
}
