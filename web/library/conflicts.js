// The writes that have lost. The core stores and finds them; this module assembles their values for the page.
import { parseKey, segmentIn } from "./layout.js";
import { decodeValue, fromUTF8, textOf } from "./values.js";
import { Watchable } from "./watchable.js";

/** @typedef {import("./key-value.js").KeyValue} KeyValue */
/** @typedef {import("./values.js").Value} Value */

/**
 * A value that has lost against a concurrent write. Every node stores it until one dismisses it.
 * @typedef {object} Conflict
 * @property {string | undefined} channel The channel's name; `undefined` for shared state.
 * @property {string[]} path The name of the CRDT, and the keys under it, such as `["app", "todos/2/title"]`. An item
 *     that is gone has `-` for its index.
 * @property {Value} lost Of a replaced or deleted object, the part that its remover had not seen. For a deletion,
 *     `undefined`.
 * @property {() => Promise<void>} dismiss Deletes it on all nodes. To keep the value, first write it again.
 */

/**
 * A conflict, with a name that stays the same while it is stored.
 * @typedef {Omit<Conflict, "channel"> & { name: string, channel?: string }} Found
 */

/**
 * A channel or the shared state.
 * @typedef {object} Place
 * @property {(names: string[]) => KeyValue} open Returns the map with these names.
 * @property {(names: string[], id: unknown) => Promise<unknown>} dismiss Takes the core's id of a write.
 */

/** The least milliseconds between two searches of a channel, and how many times their duration at least. */
const [PAUSE, PAUSE_FACTOR] = [50, 10];

/** @type {WeakMap<object, Conflicts>} */
const lists = new WeakMap();

/** @param {import("./host-client.js").HostClient} host */
export function conflictsOf(host) {
    const conflicts = lists.get(host) ?? new Conflicts(host);
    lists.set(host, conflicts);
    return conflicts;
}

/**
 * The conflicts of the shared state and of the open channels. `value` follows them within a few seconds.
 * @extends {Watchable<readonly Conflict[]>}
 */
export class Conflicts extends Watchable {
    #host;
    /** @type {{ search(): Promise<void>, conflicts: Map<string, Conflict> }[]} */
    #sources = [];

    /** @param {import("./host-client.js").HostClient} host */
    constructor(host) {
        super([]);
        this.#host = host;
        this.markLoaded();
    }

    /** Returns the conflicts that this device has now. */
    async list() {
        await this.#host.finishWrites();
        await Promise.all(this.#sources.map(({ search }) => search()));
        return this.value;
    }

    /**
     * Returns the function to call when the result of `find` may have changed.
     * @param {() => Promise<Found[]>} find
     * @param {number} arrival The milliseconds for which a write that is still arriving can look like a conflict.
     */
    addSource(find, arrival = 0) {
        let [isDue, pause] = [true, Math.max(PAUSE, arrival)];
        /** @type {ReturnType<typeof setTimeout> | undefined} */
        let timer;
        let [searching, suspected] = [Promise.resolve(), new Set()];
        const schedule = () => {
            isDue = true;
            if (!this.#host.isLeaving) timer ??= setTimeout(() => ((timer = undefined), search(arrival > 0)), pause);
        };
        /** @param {boolean} isCautious */
        const run = async (isCautious) => {
            if (!isDue) return;
            const start = performance.now();
            isDue = false;
            const found = await find();
            pause = Math.max(PAUSE, arrival, PAUSE_FACTOR * (performance.now() - start));
            const certain = found.filter(({ name }) => !isCautious || suspected.has(name));
            suspected = new Set(found.map(({ name }) => name));
            if (certain.length < found.length) schedule();
            this.#update(source, certain, () => (schedule(), search()));
        };
        const search = (isCautious = false) =>
            (searching = searching.then(() => run(isCautious)).catch((error) => this.#host.report(error)));
        const source = { search, conflicts: new Map() };
        this.#sources.push(source);
        this.#host.handle("leaving", () => clearTimeout(timer));
        return schedule;
    }

    /** @type {(source: { conflicts: Map<string, Conflict> }, found: Found[], refresh: () => Promise<void>) => void} */
    #update(source, found, refresh) {
        const former = source.conflicts;
        source.conflicts = new Map();
        for (const { name, channel, path, lost, dismiss } of found) {
            // The index of an item in the path may have changed.
            const conflict = former.get(name) ?? { channel, path, lost, dismiss };
            source.conflicts.set(name, Object.assign(conflict, { path, lost, dismiss: () => dismiss().then(refresh) }));
        }
        const added = [...source.conflicts].filter(([name]) => !former.has(name));
        if (added.length === 0 && former.size === source.conflicts.size) return;
        this.publish(this.#sources.flatMap(({ conflicts }) => [...conflicts.values()]));
        for (const [, conflict] of added) this.#host.tell("conflict", conflict, this.isWatched);
    }
}

/**
 * Turns the core's conflicts, which are those of stored keys, into the page's.
 * @param {[names: Uint8Array[], id: unknown, bytes: Uint8Array | null][]} stored Without an id, a container has ended.
 * @param {Place} place
 * @param {[names: string[], map: KeyValue][]} maps Those that are open.
 * @returns {Promise<Found[]>}
 */
export async function listConflicts(stored, place, maps) {
    /** @type {Map<string, Omit<Found, "dismiss"> & { removals: (() => Promise<unknown>)[] }>} */
    const found = new Map();
    /** @type {(name: string, path: string[], lost: Value, remove: () => Promise<unknown>) => void} */
    function add(name, path, lost, remove) {
        const same = JSON.stringify(path) + textOf(lost);
        if (!found.get(same)?.removals.push(remove)) found.set(same, { name, path, lost, removals: [remove] });
    }

    for (const [encoded, id, bytes] of stored) {
        const names = encoded.map(fromUTF8);
        const [above, key] = [names.slice(0, -1), names[names.length - 1]];
        const { steps, note } = parseKey(key);
        const [name, dismiss] = [JSON.stringify([names, id]), () => place.dismiss(names, id)];
        if (id && note !== "moved" && (note || segmentIn(bytes ?? undefined))) continue;
        if (steps.length === 0 && !note) {
            // The deletion of an earlier library's part has lost only to a write that is listed itself.
            if (id && (bytes || !key.includes("/~"))) add(name, names, bytes ? decodeValue(bytes) : undefined, dismiss);
            continue;
        }
        const map = place.open(above);
        await map.ready;
        const { path, value, end } = map.document.tree.describe(id && note ? fromUTF8(bytes ?? new Uint8Array()) : key);
        const remove = async () => map.document.commit([{ key, seen: bytes ?? undefined }]);
        if (id && !note) add(name, [...above, path], bytes ? decodeValue(bytes) : undefined, dismiss);
        else if (value !== undefined && (id || end))
            add(id ? name : JSON.stringify([above, end]), [...above, path], value, id ? dismiss : remove);
    }
    for (const [names, map] of maps) {
        for (const { path, key, bytes } of map.document.tree.legacy.losses())
            add(JSON.stringify([names, key]), [...names, path], decodeValue(bytes), async () =>
                map.document.commit([{ key, seen: bytes }]),
            );
    }
    return Array.from(found.values(), ({ removals, ...conflict }) => ({
        ...conflict,
        dismiss: async () => void (await Promise.all(removals.map((remove) => remove()))),
    }));
}
