import { checkArgument, checkedOptions, MeshError } from "./errors.js";
import { OrderedCalls } from "./ordered-calls.js";
import { checked, decodeOptional } from "./services.js";
import { decodeValue, encodeValue } from "./values.js";
import { beginWatch, checkWatcher } from "./watches.js";

/** @typedef {import("./host-client.js").HostClient} HostClient */
/** @typedef {import("./values.js").Value} Value */

/**
 * What the commands of `propose` drive. Its methods must be synchronous and deterministic.
 * @typedef {object} StateMachine
 * @property {(command: Value, entry: { index: number, from: string }) => void} apply The first index is 1.
 * @property {() => Value} [snapshot] Returns the state, which then replaces the commands so far.
 * @property {(state: Value, index: number) => void} [restore] Replaces the state by a snapshot.
 */

/** A linearizable key-value store, and a log of the application's commands. Both need a majority of the voters. */
export class Raft {
    #host;
    #calls;
    #room;
    /** @type {(() => void) | undefined} */
    #stopFollowing;

    /**
     * @param {HostClient} host
     * @param {import("./channel-room.js").ChannelRoom} room
     */
    constructor(host, room) {
        this.#host = host;
        this.#calls = new OrderedCalls(host);
        this.#room = room;
    }

    /** The leader's id, if one is known. The room's event `status` reports changes. */
    get leader() {
        return this.#room.status.leader;
    }

    get isLeader() {
        return this.leader === this.#room.id;
    }

    /** Starts the group of a room without native nodes. Exactly one tab must call it, once. */
    async create() {
        await this.#host.call("raft.create", {});
    }

    /**
     * @param {string} key
     * @returns {Promise<Value>} `undefined` if there is none.
     */
    async get(key) {
        return decodeOptional(await this.#calls.call("raft.get", { key: checked(key) }));
    }

    /**
     * @param {string} key
     * @param {Value} value
     */
    async set(key, value) {
        await this.#calls.call("raft.put", { key: checked(key), value: encodeValue(value) });
    }

    /** @param {string} key */
    async delete(key) {
        await this.#calls.call("raft.delete", { key: checked(key) });
    }

    /**
     * Sets a value only if the present one equals `expected`, and returns whether it did.
     * @param {string} key
     * @param {Value} expected `undefined` if the key must have no value.
     * @param {Value} value
     * @returns {Promise<boolean>}
     */
    async compareAndSwap(key, expected, value) {
        const before = expected === undefined ? null : encodeValue(expected);
        return this.#calls.call("raft.swap", { key: checked(key), expected: before, value: encodeValue(value) });
    }

    /**
     * Calls `watcher` with a key's value, and then with newer ones. A value that is soon replaced may be skipped.
     * @param {string} key
     * @param {(value: Value) => void} watcher It gets `undefined` if there is no value.
     * @param {import("./watches.js").WatchOptions} [options]
     * @returns {() => void} A function that stops it.
     */
    watch(key, watcher, options = {}) {
        checkWatcher(watcher);
        const { onError } = checkedOptions(options, "watch", ["onError"]);
        const args = { key: checked(key) };
        return beginWatch(this.#host, "raft.watch", args, (bytes) => watcher(decodeOptional(bytes)), onError);
    }

    /**
     * Appends a command to the log, at most once and after this tab's earlier ones.
     * It resolves when the command is committed, and this tab's state machine has it.
     * @param {Value} command
     */
    async propose(command) {
        const proposal = this.#host.call("raft.propose", { command: encodeValue(command) });
        this.#host.trackRemote(proposal);
        await proposal;
    }

    /**
     * Applies the log to a state machine in its initial state: the latest snapshot, if any, and each later command.
     * @param {StateMachine} machine A room has one at a time.
     * @param {import("./watches.js").WatchOptions} [options]
     * @returns {() => void} A function that stops it.
     */
    follow(machine, options = {}) {
        const report = (/** @type {MeshError} */ error) => this.#host.report(error);
        const { onError = report } = checkedOptions(options, "follow", ["onError"]);
        checkArgument(
            typeof machine === "object" && typeof machine?.apply === "function",
            "follow() takes an object with the method apply",
        );
        const hooks = [machine.snapshot, machine.restore];
        checkArgument(
            hooks.every((hook) => hook === undefined) || hooks.every((hook) => typeof hook === "function"),
            "a state machine has both of the methods snapshot and restore, or neither",
        );
        checkArgument(!this.#stopFollowing, "a state machine follows the log already; stop it first");
        const stop = beginWatch(this.#host, "raft.follow", {}, (item) => this.#drive(machine, item, onError), onError);
        const stopFollowing = () => {
            if (this.#stopFollowing === stopFollowing) this.#stopFollowing = undefined;
            stop();
        };
        return (this.#stopFollowing = stopFollowing);
    }

    /**
     * @param {StateMachine} machine
     * @param {["apply" | "snapshot" | "restore", number, Uint8Array, string]} item
     * @param {(error: MeshError) => void} onError
     */
    #drive(machine, [kind, index, bytes, from], onError) {
        if (kind === "apply") return machine.apply(decodeValue(bytes), { index, from });
        if (kind === "snapshot") {
            if (!machine.snapshot) return;
            const saving = this.#host.call("raft.snapshot", { index, state: encodeValue(machine.snapshot()) });
            return void saving.catch((error) => this.#host.isStopped || onError(error));
        }
        try {
            checkArgument(machine.restore, "the log has a snapshot, so the state machine needs the method restore");
            machine.restore(decodeValue(bytes), index);
        } catch (error) {
            // Later commands would be applied to a wrong state, and that could become everybody's snapshot.
            this.#stopFollowing?.();
            if (!(error instanceof MeshError)) throw error;
            onError(error);
        }
    }
}
