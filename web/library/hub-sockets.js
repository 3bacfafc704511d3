import { messageOf } from "./errors.js";

const ABNORMAL_CLOSURE = 1006;

/** The WebSockets to hubs, by the numbers that the core gives them. */
export class HubSockets {
    /** @type {Map<number, WebSocket>} */
    #sockets = new Map();
    #WebSocket;
    #report;

    /**
     * @param {typeof WebSocket} implementation
     * @param {(item: import("./core.js").Item) => void} report
     */
    constructor(implementation, report) {
        this.#WebSocket = implementation;
        this.#report = report;
    }

    /**
     * @param {number} number
     * @param {string} url
     */
    open(number, url) {
        let socket;
        try {
            socket = new this.#WebSocket(url);
        } catch (error) {
            return this.#report(["hub.closed", number, ABNORMAL_CLOSURE, messageOf(error)]);
        }
        // Browsers hide the cause of an error, but the implementations for Node.js give it.
        let cause = "";
        socket.onopen = () => this.#report(["hub.opened", number]);
        socket.onmessage = ({ data }) => typeof data === "string" && this.#report(["hub.received", number, data]);
        socket.onerror = (event) => (cause = /** @type {ErrorEvent} */ (event).message ?? "");
        socket.onclose = ({ code, reason }) => {
            if (this.#sockets.delete(number)) this.#report(["hub.closed", number, code, reason || cause]);
        };
        this.#sockets.set(number, socket);
    }

    /**
     * @param {number} number
     * @param {string} text
     */
    write(number, text) {
        const socket = this.#sockets.get(number);
        if (socket && socket.readyState === socket.OPEN) socket.send(text);
    }

    /** @param {number} number */
    close(number) {
        const socket = this.#sockets.get(number);
        this.#sockets.delete(number);
        socket?.close();
    }

    closeAll() {
        for (const number of this.#sockets.keys()) this.close(number);
    }
}
