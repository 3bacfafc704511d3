import { callOut, checkArgument, MeshError } from "./errors.js";

/**
 * @typedef {object} WatchOptions
 * @property {(error: MeshError) => void} [onError] Is told why the store cannot be read, while the watch keeps trying.
 *     Default: the room's event `error`.
 */

/**
 * Begins a watch of a store in the core.
 * @param {import("./host-client.js").HostClient} host
 * @param {"raft.watch" | "raft.follow" | "storage.watch"} method
 * @param {object} args
 * @param {(item: any) => void} receive
 * @param {WatchOptions["onError"]} onError
 * @returns {() => void} A function that stops it.
 */
export function beginWatch(host, method, args, receive, onError = (error) => host.report(error)) {
    checkArgument(typeof onError === "function", "onError must be a function");
    /** @type {number | undefined} */
    let watch;
    let isStopped = false;
    const fail = (/** @type {MeshError} */ error) => isStopped || callOut(() => onError(error));
    const handlers = [
        host.handle("watched", (id, item) => id === watch && callOut(() => receive(item))),
        host.handle("interrupted", (id, code, message) => id === watch && fail(new MeshError(code, message))),
    ];
    host.request((call) => ["call", (watch = call), method, args]).catch(fail);
    return () => {
        isStopped = true;
        for (const stop of handlers) stop();
        // This fails only if the room has closed, which has ended the watch too.
        host.call(`${method.split(".")[0]}.unwatch`, { watch }).catch(() => {});
    };
}

/** @param {unknown} watcher */
export function checkWatcher(watcher) {
    checkArgument(typeof watcher === "function", "watch() takes a key and a function");
}
