// What Node.js lacks of a browser: a text field, and WebRTC, for which this uses TCP on the loopback interface.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, createServer } from "node:net";

/** Follows the HTML standard for `value`, `setRangeText` and `setSelectionRange`. */
export class TextArea extends EventTarget {
    tagName = "TEXTAREA";
    readOnly = false;
    selectionStart = 0;
    selectionEnd = 0;
    #value = "";

    get value() {
        return this.#value;
    }

    set value(text) {
        if (text !== this.#value) this.selectionStart = this.selectionEnd = text.length;
        this.#value = text;
    }

    setSelectionRange(start, end) {
        this.selectionEnd = Math.min(end, this.#value.length);
        this.selectionStart = Math.min(start, this.selectionEnd);
    }

    setRangeText(text, start, end, mode = "preserve") {
        const [first, last, shift] = [this.selectionStart, this.selectionEnd, text.length - (end - start)];
        this.#value = this.#value.slice(0, start) + text + this.#value.slice(end);
        if (mode === "end") return this.setSelectionRange(start + text.length, start + text.length);
        this.setSelectionRange(
            first > end ? first + shift : Math.min(first, start),
            last > end ? last + shift : last > start ? start + text.length : last,
        );
    }
}

/** A link takes this many milliseconds for what it sends at once, and that is at most this many bytes. */
const [LATENCY, BURST] = [20, 64 << 10];

const offers = new Map();
const connections = new Set();
let isDown = false;

const server = createServer(async (socket) => {
    socket.on("error", () => {});
    await once(socket, "readable").catch(() => {});
    const offer = offers.get(socket.read(32)?.toString("hex"));
    if (offer) offer.attach(socket);
    else socket.destroy();
});
await once(server.listen({ port: 0, host: "127.0.0.1", exclusive: true }), "listening");

/** Stops or resumes all traffic of this process's links. */
export function setDown(value) {
    isDown = value;
    for (const connection of connections) connection.resume();
}

/** Ends all links of this process, as both sides notice at once. */
export function dropLinks() {
    for (const connection of connections) connection.drop();
}

export class RTCPeerConnection {
    #id = randomBytes(32);
    #channels = [];
    #outgoing = [];
    #incoming = Buffer.alloc(0);
    #socket;
    #timer;

    createDataChannel() {
        const number = this.#channels.length;
        const send = (bytes) => {
            const header = Buffer.alloc(4);
            header.writeUInt32BE(bytes.length * 2 + number);
            this.#outgoing.push(Buffer.concat([header, bytes]));
            this.resume();
        };
        // As in a browser, closing a channel sends what it has queued, and closing the connection does not.
        const close = () => ((this.#channels[number].readyState = "closing"), this.resume());
        return (this.#channels[number] = { readyState: "connecting", send, close });
    }

    async createOffer() {
        offers.set(this.#id.toString("hex"), this);
        return this.createAnswer();
    }

    async createAnswer() {
        const fingerprint = this.#id.toString("hex").match(/../g).join(":");
        return { sdp: `a=fingerprint:sha-256 ${fingerprint}\r\nport ${server.address().port}\r\n` };
    }

    async setLocalDescription(description) {
        this.localDescription = description;
    }

    async setRemoteDescription(description) {
        this.remoteDescription = description;
        if (description.type !== "offer") return this.resume();
        const [, fingerprint, port] = description.sdp.match(/sha-256 (\S+)\r\nport (\d+)/);
        const socket = connect(Number(port), "127.0.0.1");
        socket.write(Buffer.from(fingerprint.replaceAll(":", ""), "hex"));
        this.attach(socket);
    }

    attach(socket) {
        this.#socket = socket.setNoDelay();
        connections.add(this);
        socket.on("data", (bytes) => ((this.#incoming = Buffer.concat([this.#incoming, bytes])), this.#receive()));
        socket.on("error", () => {}).on("close", () => this.#receive());
        this.resume();
    }

    resume() {
        this.#timer ??= setTimeout(() => {
            this.#timer = undefined;
            this.#receive();
            if (isDown || !connections.has(this)) return;
            const frames = [];
            for (let size = 0; this.#outgoing.length > 0 && size < BURST; size += frames.at(-1).length)
                frames.push(this.#outgoing.shift());
            if (frames.length > 0) this.#socket.write(Buffer.concat(frames));
            if (this.#outgoing.length > 0) this.resume();
            else if (this.#channels[0].readyState === "closing") this.#socket.end();
        }, LATENCY);
    }

    #receive() {
        if (isDown || !connections.has(this) || !this.localDescription || !this.remoteDescription) return;
        const opening = this.#channels.filter(({ readyState }) => readyState === "connecting");
        for (const channel of opening) ((channel.readyState = "open"), channel.onopen?.());
        while (this.#incoming.length >= 4 && this.#incoming.length >= 4 + (this.#incoming.readUInt32BE() >> 1)) {
            const header = this.#incoming.readUInt32BE();
            const data = this.#incoming.subarray(4, 4 + (header >> 1));
            this.#incoming = this.#incoming.subarray(4 + data.length);
            this.#channels[header & 1].onmessage?.({ data });
        }
        if (this.#socket.destroyed) this.drop();
    }

    drop() {
        this.close();
        for (const channel of this.#channels) channel.onclose?.();
    }

    close() {
        connections.delete(this);
        offers.delete(this.#id.toString("hex"));
        for (const channel of this.#channels) channel.readyState = "closed";
        this.#socket?.destroy();
    }
}
