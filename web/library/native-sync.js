// Decides when a tab has the data of a native node, and so can store its defaults where that node reads them.
import { mergeContext } from "./conflicts.js";

/** The milliseconds that a default's author has to copy it before others do; a guess, many times a usual round trip. */
const PAUSE = 2000;
/** The milliseconds after which a sync in the background begins anew, and for which one delays `leave`; a guess. */
const TIMEOUT = 10_000;

export class NativeSync {
    #host;
    #room;
    #context;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;

    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {{ role: string, peers: readonly import("./peer.js").Peer[] }} room
     */
    constructor(host, room) {
        this.#host = host;
        this.#room = room;
        this.#context = mergeContext(host);
        host.handle("join", (id) => this.#natives.includes(id) && this.#copyInBackground());
        host.handle("uncopied", () => this.#copyLater());
        host.handle("leaving", () => clearTimeout(this.#timer));
    }

    /** The ids of the native nodes for which this tab can write. */
    get #natives() {
        const { role, peers } = this.#room;
        return role === "writer" ? peers.filter((peer) => peer.role === "member").map(({ id }) => id) : [];
    }

    /**
     * @param {string[]} ids The peers that have counted.
     * @param {(string | string[])[]} channels Those that they had to hold. The shared state is always compared.
     */
    async copyAfterSync(ids, channels) {
        if (!this.#natives.some((id) => ids.includes(id))) return;
        const scopes = ["", ...channels.map((channel) => JSON.stringify(channel))];
        for (const scope of scopes) this.#context.native.add(scope);
        const copiers = this.#context.copiers.filter(({ place }) => scopes.includes(place.scope) && !place.hasEnded);
        /** @param {import("./errors.js").MeshError} error A member of a closed channel may be its reader. */
        const fail = (error) => error.code !== "forbidden" && Promise.reject(error);
        await Promise.all(copiers.map((copier) => copier.copy().catch(fail)));
    }

    /** Syncs each channel that lacks a copy by itself, because a native node may hold only some. */
    async copyRest(timeout = TIMEOUT) {
        if (this.#natives.length === 0) return;
        const due = this.#context.copiers.filter(({ isDue, place }) => isDue && !place.hasEnded);
        for (const scope of new Set(due.map(({ place }) => place.scope))) {
            const channels = scope ? [JSON.parse(scope)] : [];
            await this.copyAfterSync(await this.#host.call("sync", { timeout, channels, state: false }), channels);
        }
    }

    /** A default for which this fails stays stored, and is copied at the next visit. */
    async copyBeforeLeaving() {
        await this.copyRest().catch(() => {});
        if (this.#context.copyCount === 0) return;
        await this.#host.finishWrites();
        await this.#host.call("flush", {});
    }

    async #copyInBackground() {
        try {
            await this.copyRest();
            if (this.#context.native.has("")) return;
            // Shared state must learn which of this tab's writes have reached a native node.
            const ids = await this.#host.call("sync", { timeout: TIMEOUT, channels: [], state: false });
            await this.copyAfterSync(ids, []);
        } catch {
            this.#copyLater();
        }
    }

    #copyLater() {
        if (this.#natives.length === 0 || this.#host.isLeaving) return;
        this.#timer ??= setTimeout(() => {
            this.#timer = undefined;
            this.#copyInBackground();
        }, PAUSE);
    }
}
