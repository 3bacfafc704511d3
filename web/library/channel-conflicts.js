import { conflictsOf, listConflicts } from "./conflicts.js";
import { DELETED, nameFor } from "./layout.js";
import { SharedMap } from "./shared-map.js";
import { fromUTF8 } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/** The map in which a channel stores the conflicts of its texts, lists and deleted CRDTs; a dismissed one is `null`. */
export const CONFLICTS = "~conflicts";

/** Finds the conflicts of a channel for its room's list. */
export class ChannelConflicts {
    #root;
    #stored;
    /**
     * What a reader has found, and cannot store.
     * @type {Record<string, Value>}
     */
    #unstored = {};
    /** @type {[names: string[], map: SharedMap][]} */
    #maps = [];

    /** @param {import("./address.js").Address} root */
    constructor(root) {
        this.#root = root;
        this.#stored = root.child(SharedMap, "map", CONFLICTS);
        /** Is called when the conflicts may have changed. */
        this.noteChange = conflictsOf(root.host).addSource(() => this.#find());
        this.noteChange();
    }

    /** @type {(names: string[], map: SharedMap) => void} */
    addMap(names, map) {
        this.#maps.push([names, map]);
        map.ready.then(
            () => map.document.tree.legacy.losses().length > 0 && this.noteChange(),
            () => {},
        );
    }

    /**
     * See `Address.reportLoss`.
     * @type {(path: string[], lost: Value, cause: string) => Promise<boolean>}
     */
    async store(path, lost, cause) {
        const key = nameFor(JSON.stringify([path, cause]));
        await this.#stored.ready;
        if (this.#stored.has(key) || key in this.#unstored) return false;
        const text = JSON.stringify({ path, lost }, (_, part) => (part instanceof Uint8Array ? [...part] : part));
        const conflict = lost === undefined ? null : JSON.parse(text);
        this.#stored.set(key, conflict).catch(() => ((this.#unstored[key] = conflict), this.noteChange()));
        return true;
    }

    async #find() {
        const { host, channel, channelName } = this.#root;
        await this.#stored.ready;
        /** @type {Parameters<typeof listConflicts>[0]} */
        const all = await host.call("channel.conflicts", { channel });
        /** @type {import("./conflicts.js").Place} */
        const place = {
            open: (names) => this.#root.child(SharedMap, "map", ...names),
            dismiss([stream, ...path], dismisses) {
                const edits = [[stream, path, "write", null, { dismisses }]];
                return host.track(host.call("channel.edit", { channel, edits, others: 0 }));
            },
        };
        const own = all.filter(([[stream]]) => ![DELETED, CONFLICTS].includes(fromUTF8(stream)));
        const found = await listConflicts(own, place, this.#maps);
        for (const [name, conflict] of Object.entries({ ...this.#unstored, ...this.#stored.value })) {
            if (!Array.isArray(conflict?.path)) continue;
            found.push({
                name,
                path: conflict.path.map(String),
                lost: conflict.lost,
                dismiss: () => this.#stored.set(name, null),
            });
        }
        return found.map((conflict) => ({ ...conflict, channel: channelName }));
    }
}
