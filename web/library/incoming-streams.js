/** Reports the start and the end of each stream that a peer sends. */
export class IncomingStreams {
    /** @type {Map<MediaStream, { rtc: RTCPeerConnection, from: string }>} */
    #streams = new Map();
    #report;

    /**
     * @param {import("./connections.js").Connections} connections
     * @param {(type: "stream" | "streamend", stream: MediaStream, from: string) => void} report
     */
    constructor(connections, report) {
        this.#report = report;
        connections.watch(() => {
            for (const [rtc, from] of connections.linked) rtc.ontrack ??= (event) => this.#add(event, rtc, from);
            for (const [stream, { rtc }] of this.#streams) if (!connections.linked.has(rtc)) this.#end(stream);
        });
    }

    /** @returns {[MediaStream, string][]} */
    list() {
        return Array.from(this.#streams, ([stream, { from }]) => [stream, from]);
    }

    /**
     * @param {RTCTrackEvent} event
     * @param {RTCPeerConnection} rtc
     * @param {string} from
     */
    #add({ track, streams: [stream] }, rtc, from) {
        if (!stream) return;
        const endIfEmpty = () =>
            stream.getTracks().every(({ readyState }) => readyState === "ended") && this.#end(stream);
        track.addEventListener("ended", endIfEmpty);
        if (this.#streams.has(stream)) return;
        stream.addEventListener("removetrack", endIfEmpty);
        this.#streams.set(stream, { rtc, from });
        this.#report("stream", stream, from);
    }

    /** @param {MediaStream} stream */
    #end(stream) {
        const source = this.#streams.get(stream);
        this.#streams.delete(stream);
        if (source) this.#report("streamend", stream, source.from);
    }
}
