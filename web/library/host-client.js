import { MeshError, toError } from "./errors.js";

/** @typedef {import("./core.js").Item} Item */

/**
 * The way to a host. `start` calls `receive` with each group of items that the host sends.
 * @typedef {object} Port
 * @property {(receive: (items: Item[]) => void) => void} start
 * @property {(items: Item[]) => void} post
 * @property {(items: Item[], objects: any[]) => boolean} transfer Posts only if it can transfer the objects.
 * @property {() => void} close
 */

/**
 * The place in the outbox of an action that needs the results of all items before it.
 * @typedef {{ owner: object, run(): void }} Turn
 */

/** The page's side of the connection to the host: calls and their replies, watches and events. */
export class HostClient {
    #port;
    #lastCall = 0;
    /** @type {(Item | Turn)[]} */
    #outbox = [];
    /**
     * While an action has its turn, receives the first item that is posted.
     * @type {Item[] | undefined}
     */
    #place;
    #isGrouping = false;
    #turnCount = 0;
    /** @type {(() => void)[]} */
    #afterTurns = [];
    /** @type {Map<number, { resolve(value: any): void, reject(error: MeshError): void }>} */
    #calls = new Map();
    /** @type {Map<number, (value: any) => void>} */
    #watches = new Map();
    /** @type {Map<string, ((...args: any[]) => void)[]>} */
    #handlers = new Map();
    /** @type {Set<Promise<unknown>>} */
    #writes = new Set();
    /** @type {Set<Promise<unknown>>} */
    #remoteWrites = new Set();
    /** @type {Set<Promise<unknown>>} */
    #repairs = new Set();
    /**
     * Why calls fail, once the host has stopped.
     * @type {MeshError | undefined}
     */
    #ending;
    #isLeaving = false;
    /** The id of the node, once it is ready. */
    id = "";
    isReader = false;
    /** Whether an action has its turn. */
    isInTurn = false;

    /** @param {Port} port */
    constructor(port) {
        this.#port = port;
        port.start((items) => items.forEach((item) => this.#receive(item)));
    }

    get isStopped() {
        return this.#ending !== undefined;
    }

    /** Whether the room has begun to close. */
    get isLeaving() {
        return this.#isLeaving;
    }

    /** Throws if no write can succeed. */
    checkWritable() {
        if (this.#ending) throw this.#ending;
        if (this.isReader) throw new MeshError("forbidden", "this link may only read");
    }

    /**
     * Handles an item or an event of the host by its name.
     * @param {string} name
     * @param {(...args: any[]) => void} handler
     * @returns {() => void} A function that stops it.
     */
    handle(name, handler) {
        this.#handlers.set(name, [...(this.#handlers.get(name) ?? []), handler]);
        return () =>
            void this.#handlers.set(name, this.#handlers.get(name)?.filter((other) => other !== handler) ?? []);
    }

    /**
     * Calls the handlers of an event that has happened in the page.
     * @param {string} name
     * @param {unknown[]} args
     */
    tell(name, ...args) {
        this.#dispatch(name, args);
    }

    /**
     * Tells the room of an error that no promise of the application carries.
     * @param {MeshError} error
     */
    report({ code, message }) {
        if (!this.#ending) this.#dispatch("problem", [{ peer: null, code, message }]);
    }

    /** @param {Item | Turn} item */
    post(item) {
        if (this.#ending) return;
        if (this.#place && Array.isArray(item)) this.#place.push(item);
        else if (this.#outbox.push(item) === 1) queueMicrotask(() => this.#flush());
        if (!this.#isGrouping) this.#place = undefined;
    }

    /**
     * Makes all that `action` posts count as one item.
     * @type {<Result>(action: () => Result) => Result}
     */
    postTogether(action) {
        this.#isGrouping = true;
        try {
            return action();
        } finally {
            [this.#isGrouping, this.#place] = [false, undefined];
        }
    }

    /**
     * Runs `action` once the page has the values that result from all earlier items. Later items are held back, and the
     * first one that it posts goes before them.
     * @template Result
     * @param {object} owner Consecutive actions of one owner run together, so each must leave its value up to date.
     * @param {() => Promise<Result>} action
     * @returns {Promise<Result>}
     */
    inTurn(owner, action) {
        if (this.#ending) return Promise.reject(this.#ending);
        this.#turnCount += 1;
        return new Promise((resolve) => this.post({ owner, run: () => resolve(action()) }));
    }

    get hasTurns() {
        return this.#turnCount > 0 && !this.#ending;
    }

    /** @param {() => void} callback Is called when the last action that waits has had its turn. */
    afterTurns(callback) {
        this.#afterTurns.push(callback);
    }

    /**
     * Posts an item at once, and returns whether the host now owns the objects in it.
     * @param {Item} item
     * @param {unknown[]} objects
     */
    transfer(item, objects) {
        return this.#port.transfer([item], objects);
    }

    /**
     * Posts the item that `make` returns for a new call number, and waits for the reply.
     * @param {(call: number) => Item} make
     * @param {(reply: any) => unknown} [read] Converts the reply before any later item is handled.
     * @returns {Promise<any>}
     */
    request(make, read = (reply) => reply) {
        if (this.#ending) return Promise.reject(this.#ending);
        const call = ++this.#lastCall;
        this.post(make(call));
        return new Promise((resolve, reject) =>
            this.#calls.set(call, { resolve: (reply) => resolve(read(reply)), reject }),
        );
    }

    /**
     * @param {string} method
     * @param {object} args
     */
    call(method, args) {
        return this.request((call) => ["call", call, method, args]);
    }

    /**
     * @param {(call: number) => Item} make
     * @param {(value: any) => void} receive
     */
    watch(make, receive) {
        return this.request((call) => {
            this.#watches.set(call, receive);
            return make(call);
        });
    }

    /**
     * Makes `stop` wait for a write.
     * @param {Promise<unknown>} write
     * @returns {Promise<void>}
     */
    async track(write) {
        this.#writes.add(write);
        await write.finally(() => this.#writes.delete(write));
    }

    /**
     * Makes `stop`, but not `finishWrites`, wait for a write that needs other nodes.
     * @param {Promise<unknown>} write
     */
    trackRemote(write) {
        const finish = () => this.#remoteWrites.delete(write);
        this.#remoteWrites.add(write);
        write.then(finish, finish);
    }

    /**
     * Makes `settle` wait for writes that the library makes by itself. A reader cannot, and leaves them to a writer.
     * @param {Promise<unknown>} repair
     */
    trackRepair(repair) {
        const tracked = this.track(repair).catch(() => {});
        this.#repairs.add(tracked);
    }

    /** Waits for the repairs that have begun since the last call, and returns whether there were any. */
    async settle() {
        const hasRepairs = this.#repairs.size > 0;
        for (const repair of this.#repairs) await repair;
        this.#repairs.clear();
        await this.finishWrites();
        return hasRepairs;
    }

    /** Resolves once the writes that have begun have succeeded or failed. */
    async finishWrites() {
        await Promise.allSettled(this.#writes);
    }

    /** Stops once peers have confirmed what was sent, and fails if one has not. */
    async leave() {
        this.#beginLeaving();
        await Promise.allSettled([...this.#writes, ...this.#remoteWrites]);
        if (this.#ending) return;
        await this.call("flush", {}).finally(() => this.stop());
    }

    #beginLeaving() {
        if (this.#isLeaving) return;
        this.#isLeaving = true;
        this.tell("leaving");
    }

    async stop() {
        await Promise.allSettled([...this.#writes, ...this.#remoteWrites]);
        if (this.#ending) return;
        this.post(["stop"]);
        await new Promise((resolve) => this.handle("stopped", resolve));
    }

    /**
     * Posts the items up to the first turn, which stays in the outbox until the host has echoed.
     * @param {Item[]} earlier
     */
    #flush(earlier = []) {
        const turn = this.#outbox.findIndex((item) => !Array.isArray(item));
        const items = earlier.concat(/** @type {Item[]} */ (this.#outbox.splice(0, turn < 0 ? Infinity : turn)));
        if (turn >= 0) items.push(["echo"]);
        if (items.length > 0 && !this.#ending) this.#port.post(items);
    }

    #takeTurns() {
        const turns = /** @type {Turn[]} */ (this.#outbox);
        /** @type {Item[]} */
        const items = [];
        let count = 0;
        this.isInTurn = true;
        for (; turns[count]?.owner === turns[0].owner; count++) {
            this.#place = items;
            turns[count].run();
        }
        [this.#place, this.isInTurn] = [undefined, false];
        turns.splice(0, count);
        this.#turnCount -= count;
        this.#flush(items);
        if (this.#turnCount === 0) for (const callback of this.#afterTurns.splice(0)) callback();
    }

    /** @param {Item} item */
    #receive([name, ...args]) {
        if (this.#ending) return;
        const call = this.#calls.get(args[0]);
        switch (name) {
            case "done":
                this.#calls.delete(args[0]);
                return call?.resolve(args[1]);
            case "error":
                this.#calls.delete(args[0]);
                return call?.reject(new MeshError(args[1], args[2]));
            case "value":
                return this.#watches.get(args[0])?.(args[1]);
            case "echo":
                return this.#takeTurns();
            case "event":
                return this.#dispatch(args[0], [args[1]]);
            case "stopped":
                return this.#end(args[0] && toError(args[0]));
            default:
                return this.#dispatch(name, args);
        }
    }

    /** @param {MeshError | undefined} error */
    #end(error) {
        this.#ending = error ?? new MeshError("closed", "this room was left; join it again");
        this.#port.close();
        this.#beginLeaving();
        for (const call of this.#calls.values()) call.reject(this.#ending);
        this.#calls.clear();
        // The writes among these fail now.
        for (const item of this.#outbox.splice(0)) if (!Array.isArray(item)) item.run();
        for (const callback of this.#afterTurns.splice(0)) callback();
        this.#dispatch("stopped", [error]);
    }

    /**
     * @param {string} name
     * @param {unknown[]} args
     */
    #dispatch(name, args) {
        for (const handler of this.#handlers.get(name) ?? []) handler(...args);
    }
}
