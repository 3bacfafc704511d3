import { messageOf } from "./errors.js";

/** How many milliseconds closing channels may take to send what is queued. */
const DRAIN_TIMEOUT = 1000;

/**
 * The reliable and the unreliable channel of a connection. They are in the worker if the browser can transfer them, so
 * that a busy page delays no peer. It reports `rtc.received`, `channels.opened` and `channels.closed`.
 */
export class DataChannels {
    #channels;
    #report;
    #isClosed = false;
    /**
     * What waits for both channels to open.
     * @type {Uint8Array[] | undefined}
     */
    #unsent = [];

    /**
     * @param {RTCDataChannel[]} channels
     * @param {(name: string, ...args: unknown[]) => void} report
     */
    constructor(channels, report) {
        this.#channels = channels;
        this.#report = report;
        for (const channel of channels) {
            channel.binaryType = "arraybuffer";
            channel.onopen = () => this.#open();
            channel.onmessage = ({ data }) => {
                if (!this.#isClosed && typeof data !== "string") report("rtc.received", new Uint8Array(data));
            };
            channel.onclose = () => this.#fail("");
        }
    }

    /**
     * @param {Uint8Array} bytes
     * @param {boolean} isReliable
     */
    send(bytes, isReliable) {
        if (this.#unsent) return void (isReliable && this.#unsent.push(bytes));
        const channel = this.#channels[isReliable ? 0 : 1];
        // A closing channel still delivers the peer's last messages, and then reports its end.
        if (channel.readyState !== "open") return;
        try {
            channel.send(bytes);
        } catch (error) {
            this.#fail(messageOf(error));
        }
    }

    /** Resolves once the queued messages have left. */
    async close() {
        this.#isClosed = true;
        const [reliable] = this.#channels;
        if (reliable.readyState !== "open") return;
        let timer;
        await new Promise((resolve) => {
            timer = setTimeout(resolve, DRAIN_TIMEOUT);
            reliable.onclose = resolve;
            reliable.close();
        });
        clearTimeout(timer);
    }

    #open() {
        const unsent = this.#unsent;
        if (this.#isClosed || !unsent || this.#channels.some((channel) => channel.readyState !== "open")) return;
        this.#unsent = undefined;
        for (const bytes of unsent) this.send(bytes, true);
        this.#report("channels.opened");
    }

    /** @param {string} detail */
    #fail(detail) {
        if (!this.#isClosed) this.#report("channels.closed", detail);
        this.#isClosed = true;
    }
}
