// Each open tab holds one slot: a Web Lock and the database of the same name. Two tabs with one key would equivocate.
// A tab that opens also reads the other slots, so that no saved work depends on which slot a later tab gets.
// A key's rights and its role as a replica cannot be merged, so such a slot is taken first, and the others are named.
// A slot whose key the browser cannot read is never written, but is merged like any other.
import { MeshError } from "./errors.js";
import { deriveIdentity, randomBytes } from "./keys.js";
import { RELEASED } from "./store.js";
import { unwrapIdentity, wrapIdentity } from "./stored-identity.js";
import { toHex } from "./values.js";

/** @typedef {import("./keys.js").Identity} Identity */
/** @typedef {import("./store.js").VaultWrite} VaultWrite */

/** How many milliseconds a reloaded tab waits for its former page to release the slot. */
const HANDOVER_TIMEOUT = 10_000;
/** How many seconds IndexedDB has for a request. Chromium may never answer if the site's data is cleared meanwhile. */
const PATIENCE = 30;

/**
 * @param {string} room
 * @param {{ formerSlots: string[], media: boolean, key?: string }} options `formerSlots` are those that this tab held
 *     before it was reloaded or left the room. The build with `media` is the whole one, which merges shared state too.
 * @param {string[]} unusable The slots whose keys have proved unreadable.
 * @returns {Promise<import("./store.js").Store>}
 */
export async function openIndexedDBStore(room, options, unusable = []) {
    const { formerSlots, media: isWhole, key } = options;
    const keyed = await listKeyedSlots(room);
    const { slot, release } = await (key === undefined
        ? takeSlot(`mesh/${room}/`, formerSlots, [...keyed.keys()], unusable)
        : takeSlotOfKey(key, keyed));
    try {
        // A new node need not wait for its database: its key must only be durable before its first record is.
        const slots = await listSlots(room);
        const opening = openDatabase(slot);
        opening.catch(() => {});
        const [stored, records, vaultWrites, merged = /** @type {string[]} */ ([])] = slots.includes(slot)
            ? await inTime(load(await opening))
            : [undefined, [], []];
        if (stored === null || (!stored && records.length > 0)) {
            (await opening).close();
            if (key !== undefined) throw new MeshError("store-damaged", "this browser cannot read that stored key");
            await release();
            return openIndexedDBStore(room, options, [...unusable, slot]);
        }
        const seed = randomBytes(32);
        const identity = await (stored ? unwrapIdentity(stored) : deriveIdentity(seed));
        let saving = opening.then(async (database) => {
            if (!stored) await saveIdentity(database, identity, seed);
            return database;
        });
        saving.catch(() => {});
        const others = await Promise.all(
            slots.filter((other) => other !== slot).map((other) => readOther(other, isWhole, merged)),
        );
        const versions = others.map(({ version }) => version);
        const held = (keyed.size > 0 && (await navigator.locks.query()).held) || [];
        const left = [...keyed].filter(([other]) => other !== slot && !held.some(({ name }) => name === other));
        /** @type {(name: IDBValidKey, value: unknown) => Promise<unknown>} Later commits wait for a note. */
        const note = (name, value) => {
            saving = saving.then(async (database) => {
                await write(database, "identity", (store) => store.put(value, name));
                return database;
            });
            saving.catch(() => {});
            return saving;
        };
        /** @type {import("./store.js").Profile} */
        const profile = {
            others: others.flatMap(({ records }) => (records ? [records] : [])),
            noteMerged() {
                if (versions.every((version) => merged.includes(version))) return;
                // Without the note, the next start merges again.
                saving
                    .then((database) => write(database, "identity", (store) => store.put(versions, "merged")))
                    .catch(() => {});
            },
            otherKeys: left.map(([, key]) => key),
            noteKeyedData(key, isReplica) {
                if (!keyed.has(slot)) note("keyed", key);
                keyed.set(slot, key);
                if (isReplica) note("replica", Date.now());
            },
            vaultWrites: others.flatMap(({ writes }) => writes).concat(vaultWrites),
            agreementKeys: new Map(
                others.flatMap(({ writes: [first], identity }) =>
                    first && identity ? [[first.writer, identity.agreement]] : [],
                ),
            ),
            noteVaultWrite: (write) => note(["vault", write.owner, write.name], write),
        };
        return {
            slot,
            identity,
            records,
            profile,
            commit: async (record, replaces) => {
                await write(await saving, "records", (store) => {
                    if (replaces) store.clear();
                    store.add(record);
                });
            },
            close: async () => {
                await saving.catch(() => {});
                await opening.then(
                    (database) => database.close(),
                    () => {},
                );
                await release();
            },
        };
    } catch (error) {
        await release();
        throw error;
    }
}

/**
 * Stores a new key in the first form that the browser reads back.
 * @param {IDBDatabase} database
 * @param {Identity} identity
 * @param {Uint8Array} seed
 */
async function saveIdentity(database, identity, seed) {
    const save = async (/** @type {object} */ form) => {
        await write(database, "identity", (store) => store.put(form, "own"));
        if (!(await inTime(resultOf(database.transaction("identity").objectStore("identity").get("own")))))
            throw new DOMException("this browser cannot read a key that it has stored", "DataCloneError");
    };
    await save(identity).catch(async (error) => {
        if (error.name !== "DataCloneError") throw error;
        await save(await wrapIdentity(identity, seed));
    });
}

/**
 * Deletes all slots of a room, or none if a tab holds one.
 * @param {string} room
 */
export async function eraseIndexedDBStore(room) {
    const slots = await listSlots(room);
    const locks = await Promise.all(slots.map((slot) => lock(slot, { ifAvailable: true })));
    try {
        if (locks.includes(undefined))
            throw new MeshError("store-in-use", "a tab has the room open; leave it there first");
        for (const slot of slots) await inTime(resultOf(indexedDB.deleteDatabase(slot)));
    } finally {
        await Promise.all(locks.map((taken) => taken?.release()));
    }
}

/** @param {string} room */
async function listSlots(room) {
    const names = (await inTime(indexedDB.databases())).map(({ name = "" }) => name);
    return names.filter((name) => name.startsWith(`mesh/${room}/`));
}

/**
 * Returns the key of each slot that has data which belongs to it, starting with the latest replica.
 * @param {string} room
 * @returns {Promise<Map<string, string>>}
 */
async function listKeyedSlots(room) {
    const slots = (await listSlots(room)).sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
    const notes = await Promise.all(
        slots.map(async (slot) => {
            /** @type {IDBDatabase | undefined} */
            let database;
            try {
                database = await openDatabase(slot);
                const store = database.transaction("identity").objectStore("identity");
                const reading = ["keyed", "replica"].map((name) => resultOf(store.get(name)));
                const [key, replicaTime = 0] = await inTime(Promise.all(reading));
                return key ? [{ slot, key, replicaTime }] : [];
            } catch {
                // The merge reports a slot that cannot be read.
                return [];
            } finally {
                database?.close();
            }
        }),
    );
    const ranked = notes.flat().sort((a, b) => b.replicaTime - a.replicaTime);
    return new Map(ranked.map(({ slot, key }) => [slot, key]));
}

/**
 * Returns the version of another slot, which its key and its last record determine, and its records unless that
 * version was merged. Its identity is needed only to read what it has written to the vault.
 * @param {string} slot
 * @param {boolean} isWhole
 * @param {string[]} merged
 * @returns {Promise<{ version: string, records?: Uint8Array[], identity?: Identity, writes: VaultWrite[] }>}
 */
async function readOther(slot, isWhole, merged) {
    /** @type {IDBDatabase | undefined} */
    let database;
    try {
        database = await openDatabase(slot);
        const reading = database.transaction(["identity", "records"]);
        const records = reading.objectStore("records");
        const [stored, last, writes] = await inTime(
            Promise.all([
                resultOf(reading.objectStore("identity").get("own")),
                resultOf(records.openKeyCursor(null, "prev")),
                readVaultWrites(reading),
            ]),
        );
        const identity = stored && writes.length > 0 ? await unwrapIdentity(stored) : undefined;
        const version = last ? `${stored ? toHex(stored.signing.publicKey) : slot} ${last.key} ${isWhole}` : "";
        if (!last || merged.includes(version)) return { version, identity, writes };
        return {
            version,
            identity,
            writes,
            records: await inTime(resultOf(database.transaction("records").objectStore("records").getAll())),
        };
    } catch {
        // The core reports an empty record as unreadable, and starts without it.
        return { version: "", records: [new Uint8Array()], writes: [] };
    } finally {
        database?.close();
    }
}

/** @param {string} slot */
function openDatabase(slot) {
    const opening = indexedDB.open(slot, 1);
    opening.onupgradeneeded = () => {
        opening.result.createObjectStore("identity");
        opening.result.createObjectStore("records", { autoIncrement: true });
    };
    const result = resultOf(opening);
    return inTime(result, () => result.then((database) => database.close()).catch(() => {}));
}

/** @param {IDBDatabase} database */
function load(database) {
    const reading = database.transaction(["identity", "records"]);
    return Promise.all([
        resultOf(reading.objectStore("identity").get("own")),
        resultOf(reading.objectStore("records").getAll()),
        readVaultWrites(reading),
        resultOf(reading.objectStore("identity").get("merged")),
    ]);
}

/**
 * @param {IDBTransaction} reading
 * @returns {Promise<VaultWrite[]>}
 */
function readVaultWrites(reading) {
    // An array sorts after every string.
    return resultOf(reading.objectStore("identity").getAll(IDBKeyRange.bound(["vault"], ["vault", []])));
}

/** Connects to the browser's storage, which takes as long as loading the core. Opening a store reports any failure. */
export async function prepareStorage() {
    await Promise.allSettled(
        [async () => indexedDB.databases(), async () => navigator.locks.query()].map((ask) => ask()),
    );
}

/**
 * @param {string} prefix
 * @param {string[]} formerSlots
 * @param {string[]} preferred
 * @param {string[]} unusable
 */
async function takeSlot(prefix, formerSlots, preferred, unusable) {
    /** @type {typeof lock} */
    const take = async (slot, options) => (unusable.includes(slot) ? undefined : lock(slot, options));
    const former = formerSlots.find((slot) => slot.startsWith(prefix));
    const options = former?.endsWith(RELEASED)
        ? { ifAvailable: true }
        : { signal: /** @type {any} */ (AbortSignal).timeout(HANDOVER_TIMEOUT) };
    let taken = former && (await take(former.replace(RELEASED, ""), options));
    for (const slot of preferred) taken ||= await take(slot, { ifAvailable: true });
    for (let number = 0; !taken; number++) taken = await take(prefix + number, { ifAvailable: true });
    return taken;
}

/**
 * @param {string} key
 * @param {Map<string, string>} keyed
 */
async function takeSlotOfKey(key, keyed) {
    const slot = [...keyed.keys()].find((slot) => keyed.get(slot) === key);
    if (!slot) throw new MeshError("not-found", "no tab of this profile has saved data under that key in this room");
    // The page may just have been reloaded.
    const taken = await lock(slot, { signal: /** @type {any} */ (AbortSignal).timeout(HANDOVER_TIMEOUT) });
    if (!taken) throw new MeshError("store-in-use", "a tab has the room open with that key; leave it there first");
    return taken;
}

/**
 * Resolves to `undefined` if another tab keeps the lock.
 * @param {string} slot
 * @param {LockOptions} options
 * @returns {Promise<{ slot: string, release: () => Promise<void> } | undefined>}
 */
function lock(slot, options) {
    return new Promise((resolve, reject) => {
        /** @type {Promise<void>} */
        const released = navigator.locks.request(slot, options, (granted) => {
            if (!granted) return resolve(undefined);
            return new Promise((end) => resolve({ slot, release: () => (end(undefined), released) }));
        });
        released.catch((error) => (options.signal?.aborted ? resolve(undefined) : reject(error)));
    });
}

/**
 * Without `strict`, browsers report a transaction as complete before they sync it.
 * @param {IDBDatabase} database
 * @param {string} name
 * @param {(store: IDBObjectStore) => void} change
 * @returns {Promise<void>}
 */
async function write(database, name, change) {
    const transaction = database.transaction(name, "readwrite", { durability: "strict" });
    try {
        change(transaction.objectStore(name));
    } catch (error) {
        // Otherwise the part before the error would be committed, and that may be a `clear`.
        transaction.abort();
        throw error;
    }
    transaction.commit();
    await inTime(
        new Promise((resolve, reject) => {
            transaction.oncomplete = resolve;
            transaction.onabort = () => reject(transaction.error ?? new Error("the browser aborted a transaction"));
        }),
    );
}

/**
 * Fails if the browser does not answer. It counts seconds, so that the time for which a tab is frozen does not count.
 * @template Result
 * @param {Promise<Result>} answer
 * @param {() => void} [abandon] Is called if it fails for that reason.
 * @returns {Promise<Result>}
 */
function inTime(answer, abandon) {
    return new Promise((resolve, reject) => {
        let seconds = 0;
        const timer = setInterval(() => {
            if (++seconds < PATIENCE) return;
            clearInterval(timer);
            reject(new Error(`IndexedDB has not answered for ${PATIENCE} s; the site's data may have been cleared`));
            abandon?.();
        }, 1000);
        answer.then(resolve, reject).finally(() => clearInterval(timer));
    });
}

/**
 * @template Result
 * @param {IDBRequest<Result>} request
 * @returns {Promise<Result>}
 */
function resultOf(request) {
    return new Promise((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(request.error);
    });
}
