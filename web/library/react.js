// Hooks for React 18 and later. Each accepts `undefined` while `useRoom` is still joining.
import { useCallback, useEffect, useMemo, useRef, useState, useSyncExternalStore } from "react";
import { join, MeshError } from "./index.js";

/** @typedef {import("./room.js").Room} Room */
/** @typedef {import("./values.js").Value} Value */

/** @type {readonly import("./peer.js").Peer[]} */
const NO_PEERS = [];

/**
 * Joins a room while the component is mounted. A new link joins again; new options do not.
 * @param {string | undefined} link
 * @param {import("./session.js").JoinOptions} [options]
 * @returns {{ room: Room | undefined, error: import("./errors.js").MeshError | undefined,
 *     peers: readonly import("./peer.js").Peer[], status: import("./channel-room.js").Status | undefined,
 *     isLeader: boolean }}
 */
export function useRoom(link, options) {
    const [result, setResult] = useState(/** @type {{ link?: string, room?: Room, error?: any }} */ ({}));
    // Each join waits for the previous room to release its slot, so that the node keeps its id.
    const previous = useRef(/** @type {Promise<unknown>} */ (Promise.resolve()));
    useEffect(() => {
        if (link === undefined) return undefined;
        let isMounted = true;
        const joining = previous.current.then(() => (isMounted ? join(link, options) : undefined));
        joining.then(
            (room) => isMounted && setResult({ link, room }),
            (error) => isMounted && setResult({ link, error }),
        );
        return () => {
            isMounted = false;
            setResult({});
            previous.current = joining.then(
                (room) => room?.leave().catch((error) => console.warn(`Mesh: ${error.message} (${error.code})`)),
                () => {},
            );
        };
    }, [link]);
    const { room, error } = result.link === link ? result : { room: undefined, error: undefined };
    const status = useEvent(room, "status", () => room?.status);
    const isLeader = room !== undefined && status?.leader === room.id;
    return {
        room,
        error: error ?? (status?.closed ? status.problem : undefined),
        peers: usePeers(room),
        status,
        isLeader,
    };
}

/** @param {import("./channel-room.js").ChannelRoom | undefined} room */
export function usePeers(room) {
    return useEvent(room, "peers", () => room?.peers ?? NO_PEERS);
}

/**
 * Returns the value of a CRDT, of presence or of `room.state`, and renders again when it changes.
 * @template Current
 * @param {{ value: Current, watch(watcher: () => void): () => void } | undefined} source
 * @returns {Current | undefined}
 */
export function useValue(source) {
    return useWatched(source, () => source?.value);
}

/**
 * Like `useState`, for a key of `room.state`. `initial` is shown while the key has no value, and is stored with the
 * first change. Concurrent changes of different fields and items are all kept.
 * @template State
 * @param {Room | undefined} room
 * @param {string} key
 * @param {State} initial
 * @returns {[State, (next: State | ((current: State) => State)) => Promise<void>]}
 */
export function useSharedState(room, key, initial) {
    const original = (useRef(/** @type {[Value] | null} */ (null)).current ??= [copyOf(initial)])[0];
    const renders = useMemo(() => new Renders(original), [room, key]);
    const read = () => renders.valueFor(room?.state.versionOf(key));
    const set = useCallback(
        async (/** @type {Value} */ next) => {
            if (!room) throw new MeshError("closed", "the room has not been joined yet");
            const value = typeof next === "function" ? next(read()) : next;
            const outdated = renders.outdatedSourceOf(value);
            const storing = room.state.setFrom(key, value, { read: outdated, initial: original });
            read();
            if (!outdated) renders.forgetEarlier();
            await storing;
        },
        [room, key],
    );
    const state = useMemo(
        () => room && { watch: (/** @type {() => void} */ render) => room.state.watch(key, render) },
        [room, key],
    );
    return [useWatched(state, read), set];
}

/** @typedef {{ version: import("./version.js").Version | undefined, value: Value, number: number }} Render */

/**
 * The values that a hook has returned. A handler that awaits still holds an outdated one, and has not seen the later.
 */
class Renders {
    #initial;
    /** @type {Render | undefined} */
    #latest;
    /** The number of the first that follows the hook's last write. To set an earlier one undoes that write. */
    #first = 0;
    /**
     * No two renders share an object.
     * @type {WeakMap<object, Render>}
     */
    #owners = new WeakMap();
    /**
     * The outdated one that the page has just read.
     * @type {Render | undefined}
     */
    #touched;

    /** @param {Value} initial */
    constructor(initial) {
        this.#initial = initial;
    }

    /** @param {Render["version"]} version */
    valueFor(version) {
        const former = this.#latest;
        if (former && former.version === version) return former.value;
        const value = version ? version.copy() : copyOf(this.#initial);
        const render = (this.#latest = { version, value, number: (former?.number ?? 0) + 1 });
        for (const object of objectsIn(value)) this.#owners.set(object, render);
        if (former) this.#followReads(former);
        return value;
    }

    forgetEarlier() {
        this.#first = this.#latest?.number ?? 0;
    }

    /**
     * Returns the render that a value was made of, unless that is the latest.
     * @param {Value} value
     */
    outdatedSourceOf(value) {
        const [touched, owners] = [this.#touched, Array.from(objectsIn(value), (object) => this.#owners.get(object))];
        const source = owners.reduce(
            (one, other) => ((other?.number ?? 0) > (one?.number ?? 0) ? other : one),
            touched,
        );
        return source && source !== this.#latest && source.number >= this.#first ? source : undefined;
    }

    /**
     * A copy of an empty array or of a flat object holds no object of its source, but making it reads these properties.
     * @param {Render} render
     */
    #followReads(render) {
        const { value } = render;
        if (typeof value !== "object" || !Object.isExtensible(value) || ArrayBuffer.isView(value)) return;
        const [first] = Object.keys(value);
        const isArray = Array.isArray(value);
        const names = isArray ? [first, "constructor", Symbol.iterator] : [first ?? Symbol("read")];
        for (const name of names.filter((name) => name !== undefined)) {
            let part = value[name];
            const get = () => ((this.#touched = render), queueMicrotask(() => (this.#touched = undefined)), part);
            const enumerable = name === first || !isArray;
            Object.defineProperty(value, name, { get, set: (next) => (part = next), enumerable, configurable: true });
        }
    }
}

/** @type {(value: Value, found?: Set<object>) => Set<object>} */
function objectsIn(value, found = new Set()) {
    if (!value || typeof value !== "object" || ArrayBuffer.isView(value) || found.has(value)) return found;
    found.add(value);
    for (const part of Object.values(value)) objectsIn(part, found);
    return found;
}

/** @param {Value} value */
function copyOf(value) {
    try {
        return structuredClone(value);
    } catch {
        // Such a value cannot be stored either, and so is no base for a merge.
        return value;
    }
}

/**
 * @template Snapshot
 * @param {{ watch(watcher: () => void): () => void } | undefined} source
 * @param {() => Snapshot} read
 */
function useWatched(source, read) {
    const subscribe = useCallback((/** @type {() => void} */ render) => source?.watch(render) ?? (() => {}), [source]);
    return useSyncExternalStore(subscribe, read, read);
}

/**
 * @template Snapshot
 * @param {import("./channel-room.js").ChannelRoom | undefined} room
 * @param {"peers" | "status"} type
 * @param {() => Snapshot} read
 */
function useEvent(room, type, read) {
    const subscribe = useCallback(
        (/** @type {() => void} */ render) => {
            room?.on(type, render);
            return () => void room?.off(type, render);
        },
        [room, type],
    );
    return useSyncExternalStore(subscribe, read, read);
}
