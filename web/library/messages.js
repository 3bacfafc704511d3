import { checkArgument, checkedOptions } from "./errors.js";
import { areEqual, checkName, concatenate, encodeValue, fromUTF8, toUTF8 } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * @typedef {object} SendOptions
 * @property {string | readonly string[]} [to] The ids of the receivers. Default: every peer.
 * @property {boolean} [sealed] Encrypts the message and its topic for each receiver, which must be a tab.
 */

/**
 * @typedef {object} MessageDetails
 * @property {string} id Unique in the room. A broadcast has the same id at every receiver.
 * @property {boolean} direct Whether it was sent with `to`.
 * @property {boolean} sealed
 */

/** Precedes a topic's length and name. A message without a topic is only its value, as native nodes send it. */
const TOPIC_PREFIX = Uint8Array.of(0xff, 0x74, 0x6f, 0x70);
const TOPIC_LIMIT = 255;

/**
 * A named kind of message. Messages are not stored, so only the peers that are online and subscribed get them.
 * @template [Message=Value]
 */
export class Topic {
    #host;
    #name;
    #header;
    #inbox;
    /**
     * By call: the ids of the messages that are being posted.
     * @type {Map<number, string>}
     */
    #ids = new Map();

    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {import("./inbox.js").Inbox} inbox
     * @param {string} name Empty for the messages of `Room.send`.
     */
    constructor(host, inbox, name) {
        checkName(name, "the name of a topic");
        const bytes = toUTF8(name);
        checkArgument(bytes.length <= TOPIC_LIMIT, `the name of a topic has at most ${TOPIC_LIMIT} bytes`);
        this.#host = host;
        this.#name = name;
        this.#header = concatenate([TOPIC_PREFIX, Uint8Array.of(bytes.length), bytes]);
        this.#inbox = inbox;
        host.handle("sent", (call, id) => this.#ids.has(call) && this.#ids.set(call, id));
    }

    /**
     * A broadcast resolves when it is queued for every peer, and a message with `to` when a listener of each has it.
     * @param {Message} data
     * @param {SendOptions} [options]
     */
    async send(data, options = {}) {
        const { to, sealed } = checkedOptions(options, "send", ["to", "sealed"]);
        const args = this.#encode(data, sealed);
        const sends = (to === undefined ? [null] : toIds(to)).map((to) => this.#host.call("send", { ...args, to }));
        for (const send of sends) this.#host.trackRemote(send);
        await Promise.all(sends);
    }

    /**
     * Like `send`, to one peer or to all, and returns the message's id.
     * @param {Message} data
     * @param {{ to?: string, sealed?: boolean }} [options]
     * @returns {Promise<string>}
     */
    async post(data, options = {}) {
        const { to, sealed } = checkedOptions(options, "post", ["to", "sealed"]);
        checkArgument(to === undefined || typeof to === "string", "post() takes the id of one peer, such as peer.id");
        const args = { ...this.#encode(data, sealed), to: to ?? null, identify: true };
        let number = 0;
        const send = this.#host.request((call) => ["call", (number = call), "send", args]);
        this.#host.trackRemote(send);
        this.#ids.set(number, "");
        try {
            await send;
            return String(this.#ids.get(number));
        } finally {
            this.#ids.delete(number);
        }
    }

    /**
     * @param {(data: Message, from: string, ...details: MessageDetails[]) => void} subscriber
     * @returns {() => void} A function that stops it.
     */
    subscribe(subscriber) {
        checkArgument(typeof subscriber === "function", "subscribe() takes a function");
        return this.#inbox.add({ topic: this.#name, receive: subscriber });
    }

    /**
     * @param {Message} data
     * @param {boolean} sealed
     */
    #encode(data, sealed = false) {
        checkArgument(typeof sealed === "boolean", "the option sealed is true or false");
        const body = encodeValue(data);
        return { data: this.#name || hasTopic(body) ? concatenate([this.#header, body]) : body, sealed };
    }
}

/**
 * @param {string | readonly string[]} ids
 * @returns {string[]}
 */
export function toIds(ids) {
    const list = [ids].flat();
    checkArgument(
        list.every((id) => typeof id === "string"),
        "name peers by their ids, such as peer.id",
    );
    return [...new Set(list)];
}

/** @param {Uint8Array} message */
function hasTopic(message) {
    return areEqual(message.subarray(0, TOPIC_PREFIX.length), TOPIC_PREFIX);
}

/** @param {Uint8Array} message */
export function splitTopic(message) {
    const start = TOPIC_PREFIX.length + 1;
    const end = start + message[start - 1];
    if (!hasTopic(message) || !(end <= message.length)) return { topic: "", body: message };
    return { topic: fromUTF8(message.subarray(start, end)), body: message.subarray(end) };
}
