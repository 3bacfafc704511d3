import { Channel } from "./channel.js";
import { ClosedChannel } from "./closed-channel.js";
import { conflictsOf } from "./conflicts.js";
import { Emitter } from "./emitter.js";
import { checkArgument, checkedOptions, MeshError, toError } from "./errors.js";
import { LOCAL_CHANNEL } from "./keyed-data.js";
import { importKeyPair, randomBytes } from "./keys.js";
import { toMilliseconds, toPeer } from "./peer.js";
import { checkName, fromUTF8 } from "./values.js";

/** @typedef {import("./peer.js").Peer} Peer */

/**
 * @typedef {object} Status
 * @property {"connecting" | "connected" | "offline" | "unused"} hub Links that exist do not need the hub.
 * @property {string} network The network at the hub: `room.network`, or `global` during the fallback.
 * @property {boolean} isFallback Whether the hub has moved this node, because it is alone in its own network.
 * @property {number} links The number of peers with a link of their own.
 * @property {string | undefined} leader The id of the Raft leader.
 * @property {MeshError | undefined} problem Why the hub is offline, or why the room has closed.
 * @property {boolean} closed Whether the room was left or has failed.
 */

/**
 * What the application must carry to a peer, with `signalling: "manual"`.
 * @typedef {object} Signal
 * @property {"offer" | "answer" | "candidate"} kind
 * @property {string} to The recipient's key.
 * @property {string} text One word, for the recipient's `receiveSignal` or for `mesh signal`.
 */

/**
 * The arguments of each event. `message`, `stream`, `streamend` and `media` need the whole library.
 * @typedef {{
 *     join: [peer: Peer],
 *     leave: [peer: Peer, cause: MeshError],
 *     peers: [peers: readonly Peer[]],
 *     status: [status: Status],
 *     conflict: [conflict: import("./conflicts.js").Conflict],
 *     error: [error: MeshError, peer: string | undefined],
 *     signal: [signal: Signal],
 *     message: [data: import("./values.js").Value, from: string],
 *     stream: [stream: MediaStream, from: string],
 *     streamend: [stream: MediaStream, from: string],
 *     media: [status: import("./media.js").MediaStatus],
 * }} RoomEvents
 */

const DEFAULT_LIFETIME = 24 * 60 * 60 * 1000;
const [DEFAULT_SYNC_TIMEOUT, SYNC_TIMEOUT_LIMIT] = [30_000, DEFAULT_LIFETIME];
/** How many milliseconds `sync` waits before it asks again for peers that hold the data: one tick of the core. */
const SYNC_PAUSE = 250;

/**
 * A room with peers and channels, as the small build has it.
 * @extends {Emitter<RoomEvents>}
 */
export class ChannelRoom extends Emitter {
    #host;
    /** @type {Map<string, Channel>} */
    #channels = new Map();
    /** @type {Map<string, ClosedChannel>} */
    #closedChannels = new Map();
    /** @type {readonly Peer[]} */
    #peers = [];
    /**
     * The peers whose `join` was reported, and whose `leave` was not.
     * @type {Map<string, Peer>}
     */
    #joined = new Map();
    /**
     * The peers that have had a link of their own.
     * @type {Set<string>}
     */
    #formerLinks = new Set();
    /** @type {Promise<void> | undefined} */
    #leaving;
    /** @type {Set<() => void>} */
    #peerWaiters = new Set();
    /** @type {Status} */
    #status = {
        hub: "connecting",
        network: "",
        isFallback: false,
        links: 0,
        leader: undefined,
        problem: undefined,
        closed: false,
    };

    /** This node's id, which survives a reload. */
    id = "";
    /** This node's public key, as `mesh keys` prints it. */
    key = "";
    /**
     * The keys of closed tabs of this profile that have closed channels, vault data or a replica; see the option `key`.
     * @type {readonly string[]}
     */
    otherKeys = [];
    /** The room's name in the link, which is its network at the hub. */
    network = "";
    /** Whether the link has `fallback=1`. */
    allowsFallback = false;
    /** @type {"reader" | "writer"} */
    role = "reader";
    /**
     * When this node's pass expires, in milliseconds since 1970.
     * @type {number | undefined}
     */
    expiry;

    /**
     * @param {import("./session.js").Session} session
     * @param {(keyof RoomEvents)[]} moreEvents
     */
    constructor({ host, link, name, hasHub }, moreEvents = []) {
        super(["join", "leave", "peers", "status", "conflict", "error", "signal", ...moreEvents]);
        this.#host = host;
        /**
         * The writes that have lost.
         * @readonly
         */
        this.conflicts = conflictsOf(host);
        /** The link that was joined. Whoever has it can join with the same role. */
        this.link = link;
        /** The name that peers see. */
        this.name = name;
        host.handle("ready", ({ id, key, role, expiry, room: network, allowsFallback }) => {
            [host.id, host.isReader] = [id, role === "reader"];
            Object.assign(this, { id, key, role, network, allowsFallback });
            Object.assign(this, { expiry: toMilliseconds(expiry), name: name || id });
            this.#update({ network, hub: hasHub ? "connecting" : "unused" });
        });
        host.handle("slot", (_, otherKeys) => (this.otherKeys = otherKeys));
        host.handle("network", ([network, isFallback]) => this.#update({ network, isFallback }));
        host.handle("conflict", (conflict, isWatched) => {
            if (this.emit("conflict", conflict) || isWatched) return;
            const place = [conflict.channel ?? "shared state", ...conflict.path].join("/");
            console.warn("Mesh: a write to %s has lost, and is kept in room.conflicts:", place, conflict.lost);
        });
        host.handle("signal", (signal) => this.emit("signal", signal));
        host.handle("peers", (/** @type {any[]} */ peers) => {
            this.#setPeers(peers.map(toPeer));
            for (const peer of this.#peers) if (this.#joined.has(peer.id)) this.#joined.set(peer.id, peer);
        });
        host.handle("join", (id) => {
            const peer = this.peer(id);
            if (!peer) return;
            this.#joined.set(id, peer);
            this.emit("join", peer);
        });
        host.handle("leave", (event) => {
            const peer = this.#joined.get(event.peer);
            this.#joined.delete(event.peer);
            if (peer) this.emit("leave", peer, toError(event));
        });
        host.handle("hub", ({ online, message }) =>
            this.#update({
                hub: online ? "connected" : "offline",
                problem: online ? undefined : new MeshError("hub-unreachable", message),
                ...(online ? {} : { network: this.network, isFallback: false }),
            }),
        );
        host.handle("leader", (leader) => this.#update({ leader: leader ?? undefined }));
        host.handle("problem", (problem) => {
            // The end of a link is ordinary. It shows as the cause of `leave`, or as the peer's `problem`.
            if (problem.peer && ["closed", "timeout"].includes(problem.code)) return;
            // If a path has existed, the cause is an outage and not a NAT.
            if (problem.code === "no-path" && this.#formerLinks.has(problem.peer)) return;
            this.#report(toError(problem), problem.peer ?? undefined);
        });
        host.handle("stopped", (error) => {
            this.#setPeers([]);
            this.#joined.clear();
            this.#update({ hub: hasHub ? "offline" : "unused", leader: undefined, problem: error, closed: true });
            if (error && this.id) this.#report(error, undefined);
        });
    }

    /** The other nodes that can be reached. */
    get peers() {
        return this.#peers;
    }

    get status() {
        return this.#status;
    }

    /** @param {string} id */
    peer(id) {
        return this.#peers.find((peer) => peer.id === id);
    }

    /**
     * Opens a channel, which is then stored on this device and synced with the peers that have opened it too.
     * @param {string} name
     */
    channel(name) {
        checkName(name, "the name of a channel");
        const opened = this.#channels.get(name);
        if (opened) return opened;
        const channel = new Channel(this.#host, name, this.id);
        this.#channels.set(name, channel);
        return channel;
    }

    /**
     * Opens a channel that goes only to the nodes that its creator adds. It is separate from the open one of that name.
     * @param {string} name
     * @param {string} creator The creator's key; `room.key` for a channel of this node.
     */
    closedChannel(name, creator) {
        checkArgument(typeof creator === "string", "a closed channel is named together with its creator's key");
        // `mesh keys` prints an address after the key, whereas events name the creator without one.
        creator = creator.split("@")[0].toLowerCase();
        const key = JSON.stringify([name, creator]);
        const channel = this.#closedChannels.get(key) ?? new ClosedChannel(this.#host, name, this, creator);
        this.#closedChannels.set(key, channel);
        return channel;
    }

    /**
     * Returns a link that expires, and grants no more than this node's own.
     * @param {{ role?: "reader" | "writer", lifetime?: number }} options `lifetime` is in ms; the default is a day.
     * @returns {Promise<string>}
     */
    async invite(options = {}) {
        checkedOptions(options, "invite", ["role", "lifetime"]);
        const { role = this.role, lifetime = DEFAULT_LIFETIME } = options;
        checkArgument(role === "reader" || role === "writer", 'the role of an invitation is "reader" or "writer"');
        checkArgument(
            lifetime > 0 && lifetime <= Number.MAX_SAFE_INTEGER,
            "a lifetime is a positive number of milliseconds",
        );
        const secret = randomBytes(32);
        const { publicKey } = await importKeyPair("Ed25519", secret);
        const link = await this.#host.call("invite", {
            secret,
            key: publicKey,
            role,
            lifetime: Math.ceil(lifetime / 1000),
        });
        return typeof link === "string" ? link : fromUTF8(link);
    }

    /**
     * Waits until this node and each of its peers have what the other had: the edits of the channels that both have
     * opened, and the shared state. A node that has just joined first waits for its peers.
     * @param {{ timeout?: number, peers?: number, channels?: Channel[] }} options `timeout` is in ms; the default is
     *     30 s. `peers` is the least number of peers that must count; the default is 1. `channels` are those that a
     *     peer must hold in order to count; by default all that were opened, and the shared state.
     * @returns {Promise<string[]>} The ids of the peers that hold the data and may pass it on.
     */
    async sync(options = {}) {
        checkedOptions(options, "sync", ["timeout", "peers", "channels"]);
        const closed = [...this.#closedChannels.values()].filter(({ name }) => name !== LOCAL_CHANNEL);
        const opened = [...this.#channels.values(), ...closed];
        const { timeout = DEFAULT_SYNC_TIMEOUT, peers = 1, channels = opened } = options;
        checkArgument(
            Array.isArray(channels) && channels.every((channel) => opened.includes(channel)),
            "channels is an array of this room's channels",
        );
        checkArgument(
            typeof timeout === "number" && timeout > 0 && timeout <= SYNC_TIMEOUT_LIMIT,
            "a timeout is a positive number of milliseconds, up to a day",
        );
        checkArgument(Number.isSafeInteger(peers) && peers >= 0, "peers is a number of peers");
        await this.#host.finishWrites();
        const required = {
            channels: channels.map((channel) =>
                channel instanceof ClosedChannel ? [channel.name, channel.creator] : channel.name,
            ),
            state: !options.channels && this.hasState,
        };
        let ids = [];
        const deadline = performance.now() + timeout;
        const timeLeft = () => Math.max(1, Math.ceil(deadline - performance.now()));
        const compare = () => this.#host.call("sync", { timeout: timeLeft(), ...required });
        for (let left = timeout; left > 0; left = deadline - performance.now()) {
            if (this.#peers.length < peers && !this.#status.closed) {
                await this.#peersChange(left);
                continue;
            }
            ids = await compare();
            // Initial content that no peer has is stored now, and what has arrived may have needed a repair.
            if (ids.length > 0) this.#host.tell("synced");
            const hasWritten = await this.#host.settle();
            if (hasWritten) ids = await compare();
            await this.conflicts.list();
            if (ids.length >= peers) return ids;
            await this.#peersChange(Math.min(left, SYNC_PAUSE));
        }
        const found = `sync() needs ${peers} peers, and has found ${this.#peers.length}`;
        const cause = `, of which ${ids.length} count: a peer must be a writer, and must have opened the same channels`;
        throw new MeshError("unavailable", this.#peers.length < peers ? found : found + cause);
    }

    /**
     * With `signalling: "manual"`, makes an offer, which arrives as the event `signal` and replaces any unanswered one.
     * @param {string} key The peer's public key.
     */
    async connect(key) {
        checkArgument(typeof key === "string", "connect() takes the peer's public key");
        await this.#host.call("signal.connect", { key });
    }

    /**
     * With `signalling: "manual"`, takes a peer's signal. The answer to an offer arrives as the event `signal`.
     * @param {string} text
     */
    async receiveSignal(text) {
        checkArgument(typeof text === "string", "receiveSignal() takes the text of a signal");
        await this.#host.call("signal.receive", { text });
    }

    /**
     * Returns this node's inputs since it joined with `record: true`, for `mesh replay`.
     * @returns {Promise<Uint8Array>}
     */
    recording() {
        return this.#host.call("recording", {});
    }

    /**
     * Returns this node's data without its key, for the option `import` of `join`.
     * @returns {Promise<Uint8Array>}
     */
    async export() {
        this.#host.tell("synced");
        await this.#host.finishWrites();
        await this.#host.call("commit", {});
        return this.#host.call("export", {});
    }

    /**
     * Waits until earlier writes are durable and peers have received what was sent, and closes. The stored data is
     * kept. It fails with `undeliverable` if a peer has not confirmed a broadcast; the room is closed then too.
     */
    leave() {
        return (this.#leaving ??= this.#host.leave());
    }

    /** @protected */
    get hasState() {
        return false;
    }

    /**
     * @protected
     * @param {keyof RoomEvents} type
     * @returns {unknown[][]}
     */
    listenerAdded(type) {
        if (type === "conflict") return this.conflicts.value.map((conflict) => [conflict]);
        return type === "join" ? Array.from(this.#joined.values(), (peer) => [peer]) : [];
    }

    /** @param {number} timeout In milliseconds. */
    #peersChange(timeout) {
        return new Promise((resolve) => {
            const finish = () => {
                clearTimeout(timer);
                resolve(this.#peerWaiters.delete(finish));
            };
            const timer = setTimeout(finish, timeout);
            this.#peerWaiters.add(finish);
        });
    }

    /** @param {Peer[]} peers */
    #setPeers(peers) {
        this.#peers = peers;
        for (const finish of this.#peerWaiters) finish();
        for (const { id, link } of peers) if (link !== "forwarded") this.#formerLinks.add(id);
        this.emit("peers", peers);
        const links = peers.filter((peer) => peer.link !== "forwarded").length;
        if (links !== this.#status.links) this.#update({ links });
    }

    /** @param {Partial<Status>} changes */
    #update(changes) {
        this.#status = { ...this.#status, ...changes };
        this.emit("status", this.#status);
    }

    /**
     * @param {MeshError} error
     * @param {string | undefined} peer
     */
    #report(error, peer) {
        if (!this.emit("error", error, peer))
            console.warn(`Mesh: ${peer ? `${peer}: ` : ""}${error.message} (${error.code})`);
    }
}
