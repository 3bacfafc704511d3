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
    const fallback = useRef(initial).current;
    // The component may change `initial` in place, and that change must count as an edit.
    const original = (useRef(/** @type {[Value] | null} */ (null)).current ??= [copyOf(initial)])[0];
    const read = () => (room?.state.has(key) ? room.state.get(key) : fallback);
    const set = useCallback(
        async (/** @type {Value} */ next) => {
            if (!room) throw new MeshError("closed", "the room has not been joined yet");
            await room.state.setFrom(key, typeof next === "function" ? next(read()) : next, original);
        },
        [room, key],
    );
    const state = useMemo(
        () => room && { watch: (/** @type {() => void} */ render) => room.state.watch(key, render) },
        [room, key],
    );
    return [useWatched(state, read), set];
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
