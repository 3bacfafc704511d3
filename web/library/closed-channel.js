import { Channel } from "./channel.js";
import { checkArgument } from "./errors.js";
import { Watchable } from "./watchable.js";

/** @typedef {{ id: string, key: string, role: "reader" | "writer" }} Member */

/** A channel that goes only to the nodes that its creator has added. */
export class ClosedChannel extends Channel {
    #host;
    #ownKey;

    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {string} name
     * @param {{ id: string, key: string }} own
     * @param {string} creator
     */
    constructor(host, name, own, creator) {
        super(host, name, own.id, creator);
        this.#host = host;
        this.#ownKey = own.key;
        /**
         * The key of the node that assigns the roles.
         * @readonly
         */
        this.creator = creator;
        /**
         * The creator and the members that this node has heard of.
         * @readonly
         * @type {Watchable<readonly Member[]>}
         */
        this.members = new Members(host, [name, creator]);
    }

    /** This node's role, as far as it knows; `undefined` if it is no member. */
    get role() {
        return this.members.value.find(({ key }) => key === this.#ownKey)?.role;
    }

    /** @protected */
    get isWritable() {
        return this.members.value.length === 0 || this.role === "writer";
    }

    /**
     * Adds a member or changes its role. Only the creator may.
     * @param {string} key
     * @param {"reader" | "writer"} role
     */
    async add(key, role) {
        checkArgument(role === "reader" || role === "writer", 'the role of a member is "reader" or "writer"');
        await this.#assign(key, role);
    }

    /**
     * Removes a member, and withdraws those of its edits that neither the creator nor another writer has built on.
     * @param {string} key
     */
    async remove(key) {
        await this.#assign(key, null);
    }

    /**
     * @param {string} key
     * @param {string | null} role
     */
    #assign(key, role) {
        checkArgument(typeof key === "string", "a member is named by its key");
        return this.#host.track(this.#host.call("channel.assign", { channel: [this.name, this.creator], key, role }));
    }
}

/** @extends {Watchable<readonly Member[]>} */
class Members extends Watchable {
    /**
     * @param {import("./host-client.js").HostClient} host
     * @param {import("./address.js").ChannelName} channel
     */
    constructor(host, channel) {
        super([]);
        const address = { channel, stream: "", path: [], type: "members" };
        host.watch(
            (call) => ["call", call, "channel.watch", address],
            (members) => {
                this.publish(members);
                this.markLoaded();
            },
        ).catch((error) => this.markFailed(error));
    }
}
