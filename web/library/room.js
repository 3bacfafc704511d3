import { ChannelRoom } from "./channel-room.js";
import { IncomingStreams } from "./incoming-streams.js";
import { Media } from "./media.js";
import { Topic } from "./messages.js";
import { DHT, Raft, SharedState, Storage } from "./services.js";
import { Vault } from "./vault.js";

/** @typedef {import("./values.js").Value} Value */

/** A room with peers, channels, messages, shared state, the DHT, the vault, Raft and media. */
export class Room extends ChannelRoom {
    #host;
    #incoming;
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
        this.topic("").subscribe((data, from) => this.emit("message", data, from));
    }

    /**
     * Sends a message, which peers receive as the event `message`.
     * A broadcast resolves when it is queued for every peer, and a message with `to` when each has confirmed it.
     * @param {import("./values.js").Value} data
     * @param {import("./messages.js").SendOptions} [options]
     */
    send(data, options) {
        return this.topic("").send(data, options);
    }

    /**
     * @template [Inner=Value]
     * @param {string} name
     * @returns {Topic<Inner>}
     */
    topic(name) {
        const topic = this.#topics.get(name) ?? new Topic(this.#host, name);
        this.#topics.set(name, topic);
        return topic;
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
        return type === "stream" ? this.#incoming.list() : super.listenerAdded(type);
    }
}
