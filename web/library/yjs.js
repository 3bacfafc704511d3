// The entry `mesh-room/yjs`. It uses only the public API of a room, and so works with either build.
import { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";
import { Emitter } from "./emitter.js";
import { checkArgument, checkedOptions, MeshError } from "./errors.js";
import { digestOf } from "./values.js";
import { shareAwareness } from "./yjs-awareness.js";
import { Drafts } from "./yjs-drafts.js";
import { DocumentStore } from "./yjs-store.js";

/**
 * The arguments of a provider's events. `reload` never occurs; it exists for bindings that listen to it.
 * @typedef {{
 *     synced: [event: { synced: boolean }],
 *     sync: [synced: boolean],
 *     status: [event: { connected: boolean, status: "connected" | "disconnected" }],
 *     peers: [event: { added: string[], removed: string[], webrtcPeers: string[], bcPeers: string[] }],
 *     error: [error: MeshError],
 *     reload: [],
 * }} ProviderEvents
 */

/** How many milliseconds pass before a sync or a write that has failed is repeated: one round of anti-entropy. */
const RETRY_PAUSE = 2000;

/**
 * Stores a Yjs document in a channel, and shares it and its awareness with the peers that have opened that channel.
 * @extends {Emitter<ProviderEvents>}
 */
export class MeshProvider extends Emitter {
    #store;
    /** @type {Drafts} */
    #drafts;
    #isLoaded = false;
    #isLoadDue = false;
    #isSynced = false;
    /** A change of roles can withdraw updates, which the document keeps and its next edit may depend on. */
    #haveRolesChanged = false;
    /** Counts the attempts to sync, of which only the latest has a result. */
    #attempt = 0;
    /** @type {string[]} */
    #peers = [];
    /**
     * Exists while the provider is connected.
     * @type {(() => void) | undefined}
     */
    #stopAwareness;
    /** @type {(() => void)[]} */
    #cleanups = [];
    /** @type {Promise<void> | undefined} */
    #destruction;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #retry;

    /**
     * @param {import("./channel-room.js").ChannelRoom} room
     * @param {string | import("./channel.js").Channel} channel A name, or a channel of the room, such as a closed one.
     * @param {import("yjs").Doc} doc
     * @param {{ awareness?: Awareness, connect?: boolean, initial?: (doc: import("yjs").Doc) => void }} options
     *     `connect: false` waits for `connect()`. `initial` fills an empty document, and must do the same each time.
     */
    constructor(room, channel, doc, options = {}) {
        super(["synced", "sync", "status", "peers", "error", "reload"]);
        checkArgument(
            typeof room?.channel === "function" && (typeof channel === "string" || channel?.presence) && doc?.store,
            "MeshProvider takes the result of await join(), a channel or its name, and a Y.Doc",
        );
        checkedOptions(options, "MeshProvider", ["awareness", "connect", "initial"]);
        const { awareness, connect = true, initial } = options;
        checkArgument(!initial || typeof initial === "function", "the option initial takes a function");
        const seed = initial && initialUpdate(initial);
        checkArgument(!awareness || awareness.states instanceof Map, "the option awareness takes an Awareness");
        if (room.status.closed) throw new MeshError("closed", "this room was left; join it again");
        /** @readonly */
        this.room = room;
        /** @readonly */
        this.channel = typeof channel === "string" ? room.channel(channel) : channel;
        /** @readonly */
        this.roomName = this.channel.name;
        /** @readonly */
        this.doc = doc;
        /** @readonly */
        this.awareness = awareness ?? new Awareness(doc);
        if (!awareness) this.#cleanups.push(() => this.awareness.destroy());

        const list = this.channel.list("yjs");
        this.#store = new DocumentStore(list, doc, this, (error) => this.#report(error));
        this.#drafts = new Drafts(this, (error) => this.#report(error));
        /**
         * Resolves once the document has what this device had stored, as in y-indexeddb. It does not wait for peers.
         * @readonly
         * @type {Promise<MeshProvider>}
         */
        this.whenSynced = Promise.all([list.ready, this.#drafts.ready]).then(() => {
            this.#isLoaded = true;
            if (!this.#destruction) this.#store.load();
            if (!this.#destruction && this.#drafts.load()) this.#store.mayBeAhead = true;
            if (!this.#destruction && seed && list.value.length === 0) {
                Y.applyUpdate(doc, seed, this);
                this.#store.mayBeAhead ||= !this.readOnly;
            }
            this.#exchange();
            return this;
        });
        // The room reports the error too.
        this.whenSynced.catch(() => {});
        this.#cleanups.push(list.watch(() => this.#loadSoon()));
        this.#follow();
        if (connect) this.connect();
    }

    /** Whether the document is connected to its channel. That does not say that any peer is present. */
    get connected() {
        return this.#stopAwareness !== undefined;
    }

    /** The same as `connected`. */
    get shouldConnect() {
        return this.connected;
    }

    /** Whether this node's edits cannot be saved, so that an editor should allow none. */
    get readOnly() {
        const { members, role } = /** @type {import("./closed-channel.js").ClosedChannel} */ (this.channel);
        return this.room.role === "reader" || (members !== undefined && role !== "writer");
    }

    /** Whether `room.sync()` has succeeded for the channel since the last peer joined. The room may be empty. */
    get synced() {
        return this.#isSynced;
    }

    connect() {
        if (this.connected || this.#destruction) return;
        const report = (/** @type {MeshError} */ error) => this.#report(error);
        this.#stopAwareness = shareAwareness(this.awareness, this.channel.presence, this, report);
        this.#reportStatus();
        this.#exchange();
    }

    /** Stops the exchange. Later edits are stored only on this device until `connect`, `flush` or `destroy`. */
    disconnect() {
        const stop = this.#stopAwareness;
        if (!stop) return;
        this.#stopAwareness = undefined;
        this.#attempt += 1;
        clearTimeout(this.#retry);
        stop();
        this.#setSynced(false);
        this.#reportStatus();
    }

    /** Resolves once all that the document has is durable on this device. */
    async flush() {
        if (!this.#isLoaded) await this.whenSynced;
        await this.#drafts.clearAfter(this.#store.flush());
    }

    /** Replaces the stored updates by the document's state. Writers also compact by themselves. */
    async compact() {
        await this.whenSynced;
        await this.#store.compact();
    }

    /** Stores the last edits and ends the provider, but not the room. It also ends with its document or its room. */
    destroy() {
        const isStored = this.room.status.closed && !this.connected && !this.#drafts.isEmpty;
        this.#destruction ??= isStored ? Promise.resolve() : this.flush().catch((error) => this.#report(error));
        this.disconnect();
        for (const cleanup of this.#cleanups.splice(0)) cleanup();
        return this.#destruction;
    }

    #follow() {
        /** @type {(source: any, type: string, listener: (...args: any[]) => unknown) => void} */
        const listen = (source, type, listener) => {
            source.on(type, listener);
            this.#cleanups.push(() => source.off(type, listener));
        };
        listen(this.doc, "update", (update, origin, _, { local }) => origin === this || this.#save(update, local));
        listen(this.doc, "destroy", () => this.destroy());
        listen(this.room, "status", ({ closed }) => closed && this.destroy());
        listen(this.room, "join", () => this.#updatePeers());
        listen(this.room, "leave", () => this.#updatePeers());
        const { members } = /** @type {import("./closed-channel.js").ClosedChannel} */ (this.channel);
        if (!members) return;
        const stop = members.watch(() => {
            // This node may have become a writer.
            this.#exchange();
            this.#haveRolesChanged = true;
        });
        this.#cleanups.push(stop);
    }

    /**
     * @param {Uint8Array} update
     * @param {boolean} isLocal What another provider delivers at the start is usually stored already.
     */
    #save(update, isLocal) {
        const store = this.#store;
        const isNew = this.#isLoaded || isLocal;
        if (!this.connected && isNew) this.#drafts.add(update, store.mayBeAhead).catch((error) => this.#report(error));
        if (!this.connected || !isNew) return void (store.mayBeAhead = true);
        store.mayBeAhead ||= this.#haveRolesChanged;
        this.#haveRolesChanged = false;
        (store.mayBeAhead && this.#isLoaded ? store.flush() : store.add(update)).catch((error) => this.#fail(error));
    }

    /** Reads the list once for all changes that arrive together. */
    #loadSoon() {
        if (this.#isLoadDue) return;
        this.#isLoadDue = true;
        queueMicrotask(() => {
            this.#isLoadDue = false;
            if (this.connected) this.#store.load();
        });
    }

    /** Gives the document and the list what the other has, and then waits for the peers. */
    #exchange() {
        if (!this.#isLoaded || !this.connected) return;
        this.#store.load();
        if (this.#store.mayBeAhead) this.flush().catch((error) => this.#fail(error));
        const attempt = ++this.#attempt;
        this.room.sync({ channels: [this.channel], peers: 0 }).then(
            () => attempt === this.#attempt && this.#setSynced(true),
            (error) => {
                if (attempt !== this.#attempt) return;
                if (error.code === "bad-argument") this.#report(error);
                else this.#retryLater();
            },
        );
    }

    #retryLater() {
        clearTimeout(this.#retry);
        if (this.connected) this.#retry = setTimeout(() => this.#exchange(), RETRY_PAUSE);
    }

    #updatePeers() {
        const [before, peers] = [this.#peers, this.room.peers.map(({ id }) => id)];
        this.#peers = peers;
        const added = peers.filter((id) => !before.includes(id));
        const removed = before.filter((id) => !peers.includes(id));
        if (added.length + removed.length > 0) this.emit("peers", { added, removed, webrtcPeers: peers, bcPeers: [] });
        if (added.length === 0) return;
        this.#setSynced(false);
        this.#exchange();
    }

    /** @param {boolean} synced */
    #setSynced(synced) {
        if (synced === this.#isSynced) return;
        this.#isSynced = synced;
        this.emit("synced", { synced });
        this.emit("sync", synced);
    }

    /** Reports later, so that a listener which follows the constructor hears the first status. */
    #reportStatus() {
        const { connected } = this;
        queueMicrotask(() => this.emit("status", { connected, status: connected ? "connected" : "disconnected" }));
    }

    /** @param {MeshError} error Why a write has failed. */
    #fail(error) {
        if (error.code === "crowded") this.#retryLater();
        this.#report(error);
    }

    /** @param {MeshError} error */
    #report(error) {
        if (!this.emit("error", error)) console.warn(`Mesh: ${this.roomName}: ${error.message} (${error.code})`);
    }
}

/**
 * Returns an update that is the same on every device, because its client's id derives from its content.
 * @param {(doc: import("yjs").Doc) => void} fill
 */
function initialUpdate(fill) {
    /** @param {number} clientID */
    function update(clientID) {
        const doc = Object.assign(new Y.Doc(), { clientID });
        doc.transact(() => fill(doc));
        return Y.encodeStateAsUpdate(doc);
    }
    return update(parseInt(digestOf(update(0)), 16));
}
