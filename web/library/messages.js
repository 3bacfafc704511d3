import { callOut, checkArgument, checkedOptions } from "./errors.js";
import { areEqual, checkName, concatenate, decodeValue, encodeValue, fromUTF8, toUTF8 } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * @typedef {object} SendOptions
 * @property {string | readonly string[]} [to] The ids of the receivers. Default: every peer.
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
    /** @type {Set<(bytes: Uint8Array, from: string) => void>} */
    #subscribers = new Set();

    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {string} name Empty for the messages of `Room.send`.
     */
    constructor(host, name) {
        checkName(name, "the name of a topic");
        const bytes = toUTF8(name);
        checkArgument(bytes.length <= TOPIC_LIMIT, `the name of a topic has at most ${TOPIC_LIMIT} bytes`);
        this.#host = host;
        this.#name = name;
        this.#header = concatenate([TOPIC_PREFIX, Uint8Array.of(bytes.length), bytes]);
        host.handle("message", ({ from, data }) => {
            const { topic, body } = splitTopic(data);
            if (topic === name) for (const subscriber of [...this.#subscribers]) callOut(() => subscriber(body, from));
        });
    }

    /**
     * A broadcast resolves when it is queued for every peer, and a message with `to` when each has confirmed it.
     * @param {Message} data
     * @param {SendOptions} [options]
     */
    async send(data, options = {}) {
        const { to: ids } = checkedOptions(options, "send", ["to"]);
        const receivers = ids === undefined ? [null] : toIds(ids);
        const body = encodeValue(data);
        const message = this.#name || hasTopic(body) ? concatenate([this.#header, body]) : body;
        const sends = receivers.map((to) => this.#host.call("send", { data: message, to }));
        for (const send of sends) this.#host.trackRemote(send);
        await Promise.all(sends);
    }

    /**
     * @param {(data: Message, from: string) => void} subscriber
     * @returns {() => void} A function that stops it.
     */
    subscribe(subscriber) {
        checkArgument(typeof subscriber === "function", "subscribe() takes a function");
        /** @type {(bytes: Uint8Array, from: string) => void} */
        const entry = (bytes, from) => subscriber(decodeValue(bytes), from);
        this.#subscribers.add(entry);
        return () => void this.#subscribers.delete(entry);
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
function splitTopic(message) {
    const start = TOPIC_PREFIX.length + 1;
    const end = start + message[start - 1];
    if (!hasTopic(message) || !(end <= message.length)) return { topic: "", body: message };
    return { topic: fromUTF8(message.subarray(start, end)), body: message.subarray(end) };
}
