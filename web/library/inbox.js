import { callOut } from "./errors.js";
import { splitTopic } from "./messages.js";
import { decodeValue } from "./values.js";

/** @typedef {import("./messages.js").MessageDetails} MessageDetails */
/** @typedef {MessageDetails & { from: string, body: Uint8Array, receipt?: Uint8Array }} Arrival */

/**
 * @typedef {object} Listener
 * @property {string} topic
 * @property {(data: any, from: string, details: MessageDetails) => void} receive
 * @property {() => boolean} [isActive]
 */

/** Passes messages to their listeners. A direct message waits for one until the core lets it expire. */
export class Inbox {
    #host;
    /** @type {Set<Listener>} */
    #listeners = new Set();
    /**
     * By topic and id, in the order of arrival.
     * @type {Map<string, Map<string, Arrival>>}
     */
    #waiting = new Map();

    /** @param {import("./host-client.js").HostClient} host */
    constructor(host) {
        this.#host = host;
        host.handle("message", ({ data, ...fields }) => {
            const { topic, body } = splitTopic(data);
            const arrival = { ...fields, body };
            this.#drain(topic);
            if (this.#deliver(topic, arrival) || !arrival.receipt) return;
            this.#waiting.set(topic, (this.#waiting.get(topic) ?? new Map()).set(arrival.id, arrival));
        });
        host.handle("message.expired", (id) => {
            for (const topic of this.#waiting.keys()) this.#forget(topic, id);
        });
        host.handle("stopped", () => this.#waiting.clear());
    }

    /**
     * @param {Listener} listener
     * @returns {() => void} A function that removes it.
     */
    add(listener) {
        this.#listeners.add(listener);
        this.noteListener(listener.topic);
        return () => void this.#listeners.delete(listener);
    }

    /** @param {string} topic */
    noteListener(topic) {
        queueMicrotask(() => this.#drain(topic));
    }

    /** @param {string} peer */
    dropMessagesOf(peer) {
        for (const [topic, arrivals] of this.#waiting)
            for (const { id, from } of arrivals.values()) if (from === peer) this.#forget(topic, id);
    }

    /** @param {string} topic */
    #drain(topic) {
        for (const [id, arrival] of this.#waiting.get(topic) ?? []) {
            if (!this.#deliver(topic, arrival)) return;
            this.#forget(topic, id);
        }
    }

    /**
     * @param {string} topic
     * @param {string} id
     */
    #forget(topic, id) {
        const arrivals = this.#waiting.get(topic);
        if (arrivals?.delete(id) && arrivals.size === 0) this.#waiting.delete(topic);
    }

    /**
     * Returns whether anybody listens.
     * @param {string} topic
     * @param {Arrival} arrival
     */
    #deliver(topic, { from, body, receipt, id, direct, sealed }) {
        const listeners = [...this.#listeners].filter((each) => each.topic === topic && (each.isActive?.() ?? true));
        if (listeners.length === 0) return false;
        // The receipt comes first, because a listener may leave the room. If that has closed, the sender is told so.
        if (receipt) this.#host.call("message.take", { receipt }).catch(() => {});
        for (const { receive } of listeners) callOut(() => receive(decodeValue(body), from, { id, direct, sealed }));
        return true;
    }
}
