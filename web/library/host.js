import { Core } from "./core.js";
import { Cryptography } from "./cryptography.js";
import { DataChannels } from "./data-channels.js";
import { EditQueue } from "./edit-queue.js";
import { MeshError, messageOf, toFailure } from "./errors.js";
import { HubSockets } from "./hub-sockets.js";
import { describeOtherKeys, savesKeyedData, usesClosedChannel } from "./keyed-data.js";
import { importKeyPair, randomBytes } from "./keys.js";
import { openMemoryStore, toStoreError } from "./store.js";
import { concatenate, toHex, toUTF8 } from "./values.js";

/** @typedef {import("./core.js").Item} Item */

/**
 * @typedef {object} StartOptions
 * @property {WebAssembly.Module} module
 * @property {string} link
 * @property {Uint8Array} about
 * @property {boolean} media
 * @property {boolean} record
 * @property {boolean} persist
 * @property {string} signalling
 * @property {string[]} formerSlots
 * @property {string} [key]
 * @property {Uint8Array} [import]
 */

/**
 * @typedef {object} HostPlatform
 * @property {(items: Item[]) => void} post Sends to the page.
 * @property {(room: string, options: StartOptions) => Promise<import("./store.js").Store>} openStore
 * @property {(room: string) => Promise<void>} eraseStore
 * @property {typeof WebSocket} WebSocket
 */

/**
 * Drives the core, in a worker or in Node.js: it performs the outputs that concern timers, storage, cryptography, hubs
 * and data channels, and passes the others to the page. Its last item to the page is always `stopped`.
 */
export class Host {
    #platform;
    #sockets;
    /** @type {{ core: Core, store: import("./store.js").Store, cryptography: Cryptography } | undefined} */
    #node;
    /** @type {Item[]} */
    #inputs = [];
    /** @type {Item[]} */
    #toPage = [];
    /** @type {Item[]} */
    #outputs = [];
    #edits = new EditQueue({ step: (inputs) => this.#stepCore(inputs), dispatch: () => this.#dispatch() });
    /**
     * Why the data of another tab could not be merged; it is reported once the application can listen.
     * @type {{ code: string, message: string } | undefined}
     */
    #mergeFailure;
    /** The node's public key, as text. */
    #key = "";
    #hasReportedOtherKeys = false;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    /** @type {number | undefined} */
    #deadline;
    /** @type {Map<number, DataChannels>} */
    #channels = new Map();
    /** @type {Set<Promise<unknown>>} */
    #draining = new Set();
    /**
     * Reaches the room's other tabs in this browser, if they signal without a hub.
     * @type {BroadcastChannel | undefined}
     */
    #localChannel;
    #commit = Promise.resolve();
    #isStopped = false;

    /** @param {HostPlatform} platform */
    constructor(platform) {
        this.#platform = platform;
        this.#sockets = new HubSockets(platform.WebSocket, (item) => this.#enqueue(item));
    }

    /** @param {Item[]} items From the page. */
    receive(items) {
        this.#run(() => {
            for (const item of items) {
                if (this.#edits.take(item)) continue;
                const [name, ...args] = item;
                if (name === "start") this.#start(args[0]).catch((error) => this.#stop(error));
                else if (name === "erase")
                    this.#erase(args[0]).then(
                        () => this.#stop(),
                        (error) => this.#stop(error),
                    );
                else if (name === "vault.note") this.#noteVaultWrite(args[0], args[1]);
                else if (name === "channels.adopt") this.#adoptChannels(args[0], args[1]);
                else if (name !== "echo") this.#inputs.push(item);
                if (name === "rtc.closed") this.#channels.delete(args[0]);
            }
            this.#edits.flush();
            if (this.#inputs.length > 0) this.#stepCore([]);
            this.#dispatch();
            if (items.at(-1)?.[0] === "echo") this.#toPage.push(["echo"]);
            if (items.some(([name]) => name === "stop")) this.#stop();
        });
    }

    /** @param {StartOptions} options */
    async #start(options) {
        const { module, link, about, media, record, persist, signalling, import: imported } = options;
        const { core, secret, room } = await openLink(module, link);
        const opening = persist ? this.#platform.openStore(room, options) : openMemoryStore();
        const store = await opening.catch((error) => Promise.reject(toStoreError(error)));
        if (this.#isStopped) return store.close();
        const { profile } = store;
        const cryptography = new Cryptography(store.identity, secret.privateKey, profile?.agreementKeys);
        this.#node = { core, store, cryptography };
        const [key, stored] = [store.identity.signing.publicKey, store.records.splice(0)];
        this.#toPage.push(["slot", store.slot, profile?.otherKeys ?? []]);
        if (profile) this.#toPage.push(["vault.writes", profile.vaultWrites.splice(0)]);
        if (signalling === "local") {
            this.#localChannel = new BroadcastChannel(`mesh/${room}`);
            this.#localChannel.onmessage = ({ data }) => {
                if (data instanceof Uint8Array) this.#enqueue(["local.received", data]);
            };
        }
        const data = { stored, others: profile?.others.splice(0) ?? [], import: imported, extended: true };
        this.#enqueue([
            "start",
            { link, secretKey: secret.publicKey, key, seed: randomBytes(8), about, media, record, signalling, ...data },
        ]);
    }

    /** @param {{ module: WebAssembly.Module, link: string }} options */
    async #erase({ module, link }) {
        const { room } = await openLink(module, link);
        await this.#platform.eraseStore(room).catch((error) => Promise.reject(toStoreError(error)));
    }

    /**
     * @param {number} connection
     * @param {RTCDataChannel[]} channels
     */
    #adoptChannels(connection, channels) {
        this.#channels.set(
            connection,
            new DataChannels(channels, (name, ...args) => {
                if (name === "rtc.received") return this.#enqueue([name, connection, ...args]);
                if (name === "channels.closed") this.#channels.delete(connection);
                this.#run(() => this.#toPage.push([name, connection, ...args]));
            }),
        );
    }

    /**
     * Lets the page close a connection once its channels have drained.
     * @param {number} connection
     */
    #closeConnection(connection) {
        const draining = Promise.resolve(this.#channels.get(connection)?.close()).then(() => {
            this.#draining.delete(draining);
            this.#run(() => this.#toPage.push(["rtc.close", connection]));
        });
        this.#draining.add(draining);
        this.#channels.delete(connection);
    }

    /** @param {number | undefined} deadline In milliseconds of `performance.now()`. */
    #wakeAt(deadline) {
        if (deadline === this.#deadline) return;
        this.#deadline = deadline;
        clearTimeout(this.#timer);
        if (deadline === undefined) return;
        this.#timer = setTimeout(
            () => {
                this.#deadline = undefined;
                this.#run(() => this.#step());
            },
            Math.max(0, Math.ceil(deadline - performance.now())),
        );
    }

    /** @param {Item} item */
    #enqueue(item) {
        if (this.#inputs.push(item) === 1) queueMicrotask(() => this.#run(() => this.#step()));
    }

    /**
     * Runs one task, and then sends the page all that it has produced.
     * @param {() => void} task
     */
    #run(task) {
        if (this.#isStopped) return;
        try {
            task();
        } catch (error) {
            this.#stop(error);
        }
        if (this.#toPage.length > 0) this.#platform.post(this.#toPage.splice(0));
    }

    #step() {
        this.#stepCore([]);
        this.#dispatch();
    }

    /** @param {Item[]} inputs They follow those that wait. */
    #stepCore(inputs) {
        const all = this.#inputs.splice(0).concat(inputs);
        if (!this.#node) return [];
        const { profile } = this.#node.store;
        if (profile) for (const input of all) this.#noteKeyedUse(input, profile);
        const { outputs, deadline } = this.#node.core.step(all);
        this.#wakeAt(deadline);
        this.#outputs = this.#outputs.concat(outputs);
        return outputs;
    }

    /**
     * @param {Item} input
     * @param {import("./store.js").Profile} profile
     */
    #noteKeyedUse(input, profile) {
        if (savesKeyedData(input)) profile.noteKeyedData(this.#key);
        if (this.#hasReportedOtherKeys || profile.otherKeys.length === 0 || !usesClosedChannel(input)) return;
        this.#toPage.push(["event", "problem", describeOtherKeys(profile.otherKeys)]);
        this.#hasReportedOtherKeys = true;
    }

    /**
     * @param {number} call
     * @param {import("./store.js").VaultWrite} write
     */
    #noteVaultWrite(call, write) {
        Promise.resolve(this.#node?.store.profile?.noteVaultWrite(write)).then(
            () => this.#run(() => this.#toPage.push(["done", call])),
            (error) => this.#stop(toStoreError(error)),
        );
    }

    #dispatch() {
        const node = this.#node;
        if (!node) return;
        for (const output of this.#edits.translate(this.#outputs.splice(0)))
            this.#perform(output, node.store, node.cryptography);
    }

    /**
     * @param {Item} output
     * @param {import("./store.js").Store} store
     * @param {Cryptography} cryptography
     */
    #perform(output, store, cryptography) {
        const [name, first, second, third] = output;
        switch (name) {
            case "commit":
                this.#commit = store.commit(first, second).then(
                    () => this.#enqueue(["committed"]),
                    (error) => void this.#stop(toStoreError(error)),
                );
                return;
            case "replica":
                return store.profile?.noteKeyedData(first, true);
            case "unmerged":
                this.#mergeFailure = { code: first, message: `another tab's data is missing here: ${second}` };
                return;
            case "ready":
                this.#key = first.key;
                this.#toPage.push(output);
                if (!this.#mergeFailure) return store.profile?.noteMerged();
                setTimeout(() =>
                    this.#run(() => this.#toPage.push(["event", "problem", { peer: null, ...this.#mergeFailure }])),
                );
                return;
            case "sign":
            case "verify":
            case "agree":
            case "gcm":
            case "random":
                Reflect.apply(cryptography[name], cryptography, output.slice(2)).then(
                    (/** @type {Uint8Array | null} */ answer) => this.#enqueue(["answer", first, answer]),
                    (/** @type {unknown} */ error) => {
                        const problem = {
                            peer: null,
                            code: "cryptography",
                            message: `cannot ${name}: ${messageOf(error)}`,
                        };
                        this.#toPage.push(["event", "problem", problem]);
                        this.#enqueue(["answer", first, false]);
                    },
                );
                return;
            case "hub.open":
                return this.#sockets.open(first, second);
            case "hub.write":
                return this.#sockets.write(first, second);
            case "hub.close":
                return this.#sockets.close(first);
            case "local.post":
                return this.#localChannel?.postMessage(first);
            case "rtc.send":
                if (!this.#channels.has(first)) this.#toPage.push(output);
                return this.#channels.get(first)?.send(second, third);
            case "rtc.close":
                return this.#closeConnection(first);
            case "failed":
                throw new MeshError(first, second);
            default:
                this.#toPage.push(output);
        }
    }

    /** @param {unknown} [error] */
    async #stop(error) {
        if (this.#isStopped) return;
        this.#isStopped = true;
        clearTimeout(this.#timer);
        this.#sockets.closeAll();
        this.#localChannel?.close();
        await Promise.all([this.#commit, ...this.#draining]);
        await this.#node?.store.close().catch((closing) => (error ??= toStoreError(closing)));
        this.#platform.post([["stopped", error === undefined ? undefined : toFailure(error)]]);
    }
}

/**
 * Starts a core, which reads the link.
 * @param {WebAssembly.Module} module
 * @param {string} link
 */
async function openLink(module, link) {
    const core = new Core(await WebAssembly.instantiate(module, {}));
    const [[name, first, second]] = core.step([["link", link]]).outputs;
    if (name === "failed") throw new MeshError(first, second);
    const secret = await importKeyPair("Ed25519", first);
    return { core, secret, room: await storeName(second ?? secret.publicKey, link) };
}

/**
 * Two rooms may have the same issuer, or the same name.
 * @param {Uint8Array} issuer
 * @param {string} link
 */
async function storeName(issuer, link) {
    const name = new URLSearchParams(link.replace(/^[^#]*#/, "").replaceAll("+", "%2B")).getAll("room").at(-1) ?? "";
    return toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", concatenate([issuer, toUTF8(name)]))));
}
