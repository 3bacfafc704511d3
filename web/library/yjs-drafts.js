import * as Y from "yjs";
import { LOCAL_CHANNEL } from "./keyed-data.js";
import { DocumentStore } from "./yjs-store.js";

/** Keeps the edits of a disconnected provider on this device, until its channel has them. */
export class Drafts {
    /** This tab's, and then those of the profile's closed tabs, which it can only read. */
    #lists;
    #stores;
    #doc;

    /**
     * @param {import("./yjs.js").MeshProvider} provider
     * @param {(error: import("./errors.js").MeshError) => void} report
     */
    constructor(provider, report) {
        const { room, channel, doc } = provider;
        const name = JSON.stringify(["yjs", channel.name, Reflect.get(channel, "creator")]);
        this.#doc = doc;
        this.#lists = [room.key, ...room.otherKeys].map((key) => room.closedChannel(LOCAL_CHANNEL, key).list(name));
        this.#stores = this.#lists.map((list) => new DocumentStore(list, doc, provider, report));
        this.ready = Promise.all(this.#lists.map(({ ready }) => ready));
    }

    get isEmpty() {
        return this.#lists[0].value.length === 0;
    }

    /** Applies them to the document, and returns whether there are any. */
    load() {
        for (const store of this.#stores) store.load();
        return this.#lists.some(({ value }) => value.length > 0);
    }

    /**
     * @param {Uint8Array} update
     * @param {boolean} mayBeAhead Whether it may depend on edits that the channel lacks.
     */
    add(update, mayBeAhead) {
        return this.#stores[0].add(mayBeAhead && this.isEmpty ? Y.encodeStateAsUpdate(this.#doc) : update);
    }

    /** @param {Promise<void>} write One that stores all that the document has now. */
    clearAfter(write) {
        return this.#stores[0].clearAfter(write);
    }
}
