import { SequenceBridge } from "./sequence-bridge.js";
import { isSame } from "./values.js";

/** @typedef {import("./core.js").Item} Item */

/**
 * Edits that the core accepts or refuses together: those of one call, or of all calls on one text or list.
 * @typedef {{ calls: number[], edits: unknown[][] }} Group
 */

/** The size in bytes from which an insertion might be refused as too large, and so must not take others with it. */
const LARGE = 16_384;

/**
 * The worker's side of the page's edits. Those that arrive together become one call of the core, because each batch
 * costs a signature. It also connects the page's texts and lists to the core's.
 */
export class EditQueue {
    /** @type {Map<number, SequenceBridge>} */
    #bridges = new Map();
    /** @type {Set<number>} */
    #unsynchronized = new Set();
    /**
     * By call or by watch.
     * @type {Map<number, Group>}
     */
    #groups = new Map();
    /**
     * That of the latest item, if it is a call.
     * @type {Group | undefined}
     */
    #last;
    /** @type {unknown} */
    #channel;
    /** Whether the groups include a sequence, the deletion of a key, or a large insertion. */
    #has = { sequence: false, deletion: false, large: false };
    /**
     * By the first call of each combined one: all of them.
     * @type {Map<number, number[]>}
     */
    #combined = new Map();
    /**
     * By call: the sequence whose index it asks for.
     * @type {Map<number, SequenceBridge>}
     */
    #locating = new Map();
    #core;

    /**
     * @param {{ step(inputs: Item[]): Item[], dispatch(): void }} core `step` delivers these inputs after all that
     *     wait, and returns their outputs; `dispatch` then passes on all outputs.
     */
    constructor(core) {
        this.#core = core;
    }

    /**
     * Returns whether the item concerns edits. If not, the earlier edits have reached the core.
     * @param {Item} item
     */
    take([name, number, first, second, third]) {
        const bridge = this.#bridges.get(number);
        if (name !== "call") this.#last = undefined;
        if (name === "call" && first === "channel.edit") {
            this.#begin(second.channel);
            // A deletion visits every key that its map has ever had, and doing it twice changes nothing.
            const isDeletion = second.edits.every((/** @type {unknown[]} */ edit) => edit[2] === "clear");
            if (isDeletion && isSame(this.#last?.edits, second.edits)) this.#last?.calls.push(number);
            else this.#groups.set(number, (this.#last = { calls: [number], edits: second.edits }));
            this.#has.deletion ||= second.edits.some((/** @type {unknown[]} */ edit) => edit[2] === "clear");
        } else if (name === "sequence.edit" && bridge) {
            if (second === undefined) bridge.receive(first);
            else this.#edit(number, bridge, first, second);
        } else if (name === "sequence.assume" && bridge) {
            // The page expects this change of an earlier call. It is undone if the core does not make it.
            bridge.receive(first);
            this.#unsynchronized.add(number);
        } else {
            this.flush();
            if (name === "sequence.watch") {
                this.#bridges.set(number, new SequenceBridge(first));
                this.#core.step([["call", number, "channel.watch", first]]);
            } else if (name === "sequence.position" && bridge) {
                this.#catchUp(bridge);
                this.#ask(second, "channel.position", number, { index: bridge.receiveIndex(first, third) });
            } else if (name === "sequence.locate" && bridge) {
                this.#locating.set(second, bridge);
                this.#ask(second, "channel.locate", number, { position: first });
            } else {
                return false;
            }
        }
        return true;
    }

    /** Passes the collected edits to the core, which refuses within the step. */
    flush() {
        const groups = [...this.#groups.values()];
        if (groups.length === 0) return;
        this.#groups.clear();
        this.#last = undefined;
        this.#has = { sequence: false, deletion: false, large: false };
        const all = { calls: groups.flatMap(({ calls }) => calls), edits: groups.flatMap(({ edits }) => edits) };
        const outputs = this.#core.step([this.#toCall(all)]);
        const refusal = outputs.find(([name, call]) => name === "error" && call === all.calls[0]);
        if (refusal && groups.length > 1) {
            // No call has the number 0.
            refusal[1] = 0;
            this.#core.step(groups.map((group) => this.#toCall(group)));
        }
        this.#core.dispatch();
    }

    /**
     * Returns the core's outputs as the page needs them: first the changes of texts and lists, then all others.
     * @param {Item[]} outputs
     * @returns {Item[]}
     */
    translate(outputs) {
        const others = outputs.filter(([name, watch, delta]) => {
            if (name !== "value" || !this.#bridges.has(watch)) return true;
            this.#bridges.get(watch)?.update(delta);
            return !this.#unsynchronized.add(watch);
        });
        /** @type {Item[]} */
        const items = Array.from(this.#unsynchronized, (watch) => [
            "value",
            watch,
            this.#bridges.get(watch)?.synchronize(),
        ]);
        this.#unsynchronized.clear();
        for (const output of others) {
            const [name, call, ...rest] = output;
            if (name !== "done" && name !== "error") {
                items.push(output);
                continue;
            }
            if (typeof rest[0] === "number" && this.#locating.has(call))
                rest[0] = this.#locating.get(call)?.sendIndex(rest[0]);
            for (const number of this.#combined.get(call) ?? [call]) items.push([name, number, ...rest]);
            this.#combined.delete(call);
            this.#locating.delete(call);
        }
        return items;
    }

    /** @param {unknown} channel */
    #begin(channel) {
        if (this.#has.large || JSON.stringify(channel) !== JSON.stringify(this.#channel)) this.flush();
        this.#channel = channel;
    }

    /**
     * @param {number} watch
     * @param {SequenceBridge} bridge
     * @param {import("./operations.js").OperationMessage} message
     * @param {number} call
     */
    #edit(watch, bridge, message, call) {
        const large = (message.operation ?? []).some((step) => sizeOf(step) > LARGE);
        // The deletion of a key may change the sequence, and with it the indices.
        if (large || this.#has.deletion) this.flush();
        this.#begin(bridge.address.channel);
        if (!this.#has.sequence) this.#catchUp(bridge);
        Object.assign(this.#has, { sequence: true, large });
        const group = this.#groups.get(watch) ?? { calls: [], edits: [] };
        for (const edit of bridge.receive(message)) group.edits.push(edit);
        group.calls.push(call);
        this.#groups.set(watch, group);
        this.#unsynchronized.add(watch);
    }

    /**
     * Makes the core report all that it has, because indices refer to that.
     * @param {SequenceBridge} bridge
     */
    #catchUp({ address: { channel } }) {
        this.#core.step([["call", 0, "channel.open", { channel }]]);
        this.#core.dispatch();
    }

    /**
     * @param {number} call
     * @param {string} method
     * @param {number} watch
     * @param {object} args
     */
    #ask(call, method, watch, args) {
        this.#core.step([
            ["call", call, method, { channel: this.#bridges.get(watch)?.address.channel, watch, ...args }],
        ]);
        this.#core.dispatch();
    }

    /**
     * @param {Group} group
     * @returns {Item}
     */
    #toCall({ calls, edits }) {
        this.#combined.set(calls[0], calls);
        return ["call", calls[0], "channel.edit", { channel: this.#channel, edits, others: 0 }];
    }
}

/**
 * An upper bound of the bytes that a step inserts.
 * @param {import("./operations.js").Operation[number]} step
 */
function sizeOf(step) {
    if (typeof step === "number") return 0;
    return typeof step === "string" ? 3 * step.length : step.reduce((sum, element) => sum + element.length, 0);
}
