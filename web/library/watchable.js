import { callOut, checkArgument } from "./errors.js";

/** @type {(() => void)[] | undefined} */
let postponedReports;
let watcherDepth = 0;

export function isInWatcher() {
    return watcherDepth > 0;
}

/** @param {() => void} watcher */
function callWatcher(watcher) {
    watcherDepth++;
    callOut(watcher);
    watcherDepth--;
}

/**
 * Calls the watchers of the values that `change` alters only after it has altered all of them.
 * @template Result
 * @param {() => Result} change
 */
export function changeTogether(change) {
    if (postponedReports) return change();
    /** @type {(() => void)[]} */
    const reports = (postponedReports = []);
    try {
        return change();
    } finally {
        postponedReports = undefined;
        for (const report of reports) report();
    }
}

/**
 * A value that the page mirrors, so that reading it is synchronous. A change replaces the value and never mutates it.
 * @template Current
 * @template [Detail=undefined] What watchers are told about a change.
 */
export class Watchable {
    #value;
    #host;
    #hasValue = false;
    #isLoaded = false;
    /** @type {Set<(value: Current, detail?: Detail) => void>} */
    #watchers = new Set();
    /** @type {Set<() => void>} */
    #newWatchers = new Set();
    /** @type {{ value: Current, detail?: Detail, watchers: ((value: Current, detail?: Detail) => void)[] }[]} */
    #unreported = [];
    #resolveReady = () => {};
    /** @type {(error: Error) => void} */
    #rejectReady = () => {};

    /**
     * @param {Current} empty The value until the stored one is loaded.
     * @param {import("./host-client.js").HostClient} [host] Needed if edits are computed from the value.
     */
    constructor(empty, host) {
        this.#value = empty;
        this.#host = host;
        /**
         * Resolves when `value` has what this device had stored, and the edits that had to wait for that.
         * It does not wait for peers.
         * @readonly
         * @type {Promise<void>}
         */
        this.ready = new Promise((resolve, reject) => {
            this.#resolveReady = resolve;
            this.#rejectReady = reject;
        });
        // The room reports the error too, so nobody has to await this promise.
        this.ready.catch(() => {});
    }

    get value() {
        return this.#value;
    }

    /**
     * Calls `watcher` with the current value once it is loaded, and after every change.
     * @param {(value: Current, detail?: Detail) => void} watcher
     * @returns {() => void} A function that stops it.
     */
    watch(watcher) {
        checkArgument(typeof watcher === "function", "watch() takes a function");
        /** @type {typeof watcher} */
        const entry = (value, detail) => watcher(value, detail);
        const start = () => {
            if (!this.#newWatchers.delete(start)) return;
            this.#watchers.add(entry);
            callWatcher(() => watcher(this.current));
        };
        this.#newWatchers.add(start);
        if (this.#isLoaded) queueMicrotask(start);
        return () => {
            this.#newWatchers.delete(start);
            this.#watchers.delete(entry);
        };
    }

    /**
     * The value for the library's own use, which does not count as seen by the page.
     * @protected
     */
    get current() {
        return this.#value;
    }

    /** @protected */
    get isLoaded() {
        return this.#isLoaded;
    }

    /** @protected */
    get isWatched() {
        return this.#watchers.size > 0;
    }

    /**
     * Runs `action` on the value that all earlier calls have left, and before any later call takes effect. Once `ready`
     * has resolved, that is at once.
     * @protected
     * @template Result
     * @param {() => Result | Promise<Result>} action
     * @returns {Promise<Result>}
     */
    async inOrder(action) {
        if (this.#isLoaded) return action();
        const run = async () => (this.#hasValue ? action() : this.ready.then(action));
        if (!this.#host) return run();
        const result = this.#host.inTurn(this, run);
        await this.#host.track(result);
        return result;
    }

    /**
     * Delays `ready` until the value shows the earlier calls.
     * @protected
     * @param {() => void} action Runs after the call that is being made, and before any later one.
     */
    catchUp(action = () => {}) {
        const isInTurn = this.#host?.isInTurn;
        if (isInTurn) action();
        // It fails only if the room has closed, which `ready` reports.
        this.#host?.inTurn(this, async () => isInTurn || action()).catch(() => {});
    }

    /**
     * @protected
     * @param {Current} value
     */
    publish(value) {
        this.publishAll([[value, undefined]]);
    }

    /**
     * A watcher may write. Its change is reported after these, so that every watcher sees all changes in order.
     * @protected
     * @param {[Current, Detail | undefined][]} changes
     */
    publishAll(changes) {
        const isReporting = this.#unreported.length > 0;
        for (const [value, detail] of changes) {
            this.#value = value;
            this.#unreported.push({ value, detail, watchers: [...this.#watchers] });
        }
        if (isReporting) return;
        if (postponedReports) postponedReports.push(() => this.#report());
        else this.#report();
    }

    #report() {
        for (const { value, detail, watchers } of this.#unreported) {
            for (const watcher of watchers) if (this.#watchers.has(watcher)) callWatcher(() => watcher(value, detail));
        }
        this.#unreported = [];
    }

    /** @protected */
    markLoaded() {
        if (this.#hasValue) return;
        this.#hasValue = true;
        const finish = () => {
            // An action that waits for its turn may still change this value, for example by deleting a key above it.
            if (this.#host?.hasTurns) return this.#host.afterTurns(finish);
            this.#isLoaded = true;
            this.#resolveReady();
            for (const start of this.#newWatchers) start();
        };
        finish();
    }

    /**
     * @protected
     * @param {Error} error
     */
    markFailed(error) {
        this.#rejectReady(error);
    }
}
