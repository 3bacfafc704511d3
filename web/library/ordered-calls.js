import { MeshError } from "./errors.js";

/** The errors that a call gets after it has waited in vain for other nodes. */
const OUTAGES = ["unavailable", "no-replicas", "no-raft-group"];

/** Makes each call wait for the earlier ones with its key, because replicas order concurrent calls as they like. */
export class OrderedCalls {
    #host;
    /** @type {Map<string, Promise<unknown>>} */
    #latest = new Map();

    /** @param {import("./host-client.js").HostClient} host */
    constructor(host) {
        this.#host = host;
    }

    /** Resolves once the calls so far have ended. */
    async settled() {
        await Promise.allSettled(this.#latest.values());
    }

    /**
     * @param {string} method
     * @param {{ name?: string, key?: string } & Record<string, unknown>} args
     * @param {() => Promise<unknown>} send Makes the call once it has its turn.
     * @returns {Promise<any>}
     */
    call(method, args, send = () => this.#host.call(method, args)) {
        const key = args.name ?? args.key ?? "";
        const sendAfter = (/** @type {MeshError} */ error) => {
            // Otherwise the timeouts of a queue would add up, and a write could overtake one of unknown outcome.
            if (error.code !== "outcome-unknown") return OUTAGES.includes(error.code) ? Promise.reject(error) : send();
            throw new MeshError("unavailable", "the outcome of an earlier call with this key is unknown");
        };
        const result = this.#latest.get(key)?.then(send, sendAfter) ?? send();
        const finish = () => this.#latest.get(key) === result && this.#latest.delete(key);
        this.#latest.set(key, result);
        result.then(finish, finish);
        if (!method.endsWith(".get")) this.#host.trackRemote(result);
        return result;
    }
}
