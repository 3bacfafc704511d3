// What a page has seen of a map, which is the basis of its writes.
//
// That is what it has last read of a key, even if a peer has changed the key since. If it has not read the key since
// its own last write, it is what the map has.
import { escaped, parseKey, unescaped } from "./layout.js";
import { isContainer } from "./values.js";
import { descend, origins, Version } from "./version.js";
import { isInWatcher } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */

/**
 * The last read or write of a path.
 * @typedef {object} Sight
 * @property {Map<string, Sight>} children
 * @property {number} time 0 if there was none.
 * @property {"current" | "earlier" | "none"} state `current` becomes `earlier` before a peer's change shows.
 * @property {Version} [earlier]
 * @property {boolean} [wasMissing] Whether the page has found no value, and only its watchers have seen one since.
 */

/** @returns {Sight} */
const newSight = () => ({ children: new Map(), time: 0, state: "none" });

/** One way in which the page reads a map: by its keys, by `chain`, or by an observed object. */
export class Reader {
    #tree;
    #isNested;
    #readsWhole;
    #root = newSight();
    #time = 0;
    /** @type {{ revision: number, version: Version } | undefined} */
    #whole;

    /**
     * @param {import("./tree.js").Tree} tree
     * @param {boolean} isNested See `Tree.keys`.
     * @param {boolean} readsWhole Whether reading a container reads all that is in it.
     */
    constructor(tree, isNested, readsWhole) {
        this.#tree = tree;
        this.#isNested = isNested;
        this.#readsWhole = readsWhole;
    }

    /** @param {string[]} path */
    follow([name, ...rest]) {
        return this.#tree.follow(this.#isNested ? escaped(name) : name, rest, this.#isNested);
    }

    /**
     * Returns what the map has, without counting that as a read.
     * @param {string[]} path
     * @returns {Version | undefined}
     */
    peek(path) {
        if (path.length > 0) {
            const { version, rest } = this.follow(path);
            return descend(version, rest);
        }
        const { revision } = this.#tree;
        if (this.#whole?.revision === revision) return this.#whole.version;
        const children = new Map();
        for (const key of [...this.#tree.keys(this.#isNested)].sort()) {
            const version = this.#tree.top(key, this.#isNested);
            if (version) children.set(this.#nameOf(key), version);
        }
        return (this.#whole = { revision, version: new Version("", new Uint8Array(), children) }).version;
    }

    /** @param {string[]} path */
    read(path) {
        const version = this.peek(path);
        this.note(path, !version);
        return version;
    }

    /** @type {(path: string[], isMissing: boolean) => void} */
    note(path, isMissing) {
        const sight = this.#sightAt(path);
        [sight.time, sight.state, sight.earlier] = [++this.#time, "current", undefined];
        if (!isInWatcher()) sight.wasMissing = isMissing;
    }

    /**
     * Keeps what the page has read of a key, which is about to change.
     * @param {string} key
     */
    keep(key) {
        const { top, steps, note } = parseKey(key);
        // A note orders or hides an item, and so changes the array around it.
        const names = steps.map(({ name }) => name).slice(0, note ? -1 : undefined);
        for (const owner of new Set([top, this.#tree.legacy.ownerOf(top), this.#tree.legacy.groupOf(top)]))
            this.#keepAlong(this.#root, [], [this.#nameOf(owner), ...names]);
    }

    /**
     * Returns the version on which the write of a value is based.
     * @type {(path: string[], value: Value) => Version | undefined}
     */
    basisOf(path, value) {
        /** @type {Sight | undefined} */
        let sight = this.#root;
        let [latest, depth] = [this.#readsWhole ? sight : undefined, 0];
        for (const [index, name] of path.entries()) {
            sight = sight?.children.get(name);
            const counts = this.#readsWhole || index === path.length - 1;
            if (sight && counts && sight.time > (latest?.time ?? 0)) [latest, depth] = [sight, index + 1];
        }
        // As in `state.todos ??= await samples()`, while a watcher draws what arrives.
        if (sight?.wasMissing && isContainer(value) && Object.keys(value).length > 0 && !isDerived(value))
            return undefined;
        return latest?.state === "earlier" ? descend(latest.earlier, path.slice(depth)) : this.peek(path);
    }

    /**
     * Notes a write. A page that goes on changing its copy of a container has still not seen what has arrived.
     * @param {string[]} path
     * @param {Value} value
     * @param {Version} [earlier] What the page has made of an earlier version than the map had.
     */
    noteWrite(path, value, earlier) {
        const sight = this.#sightAt(path);
        const state = !isDerived(value) ? "none" : earlier ? "earlier" : "current";
        Object.assign(sight, { time: ++this.#time, state, earlier }).children.clear();
    }

    /**
     * Notes that the page has written at a path, in this way or another.
     * @param {string[]} path
     */
    notePresence(path) {
        /** @type {Sight | undefined} */
        let sight = this.#root;
        for (const name of path) if ((sight = sight?.children.get(name))) sight.wasMissing = false;
    }

    forget() {
        this.#root = newSight();
    }

    /** @param {string} key */
    #nameOf(key) {
        return this.#isNested ? unescaped(key) : key;
    }

    /** @param {string[]} path */
    #sightAt(path) {
        return path.reduce((parent, name) => {
            const sight = parent.children.get(name) ?? newSight();
            parent.children.set(name, sight);
            return sight;
        }, this.#root);
    }

    /** @type {(sight: Sight | undefined, path: string[], rest: string[]) => void} */
    #keepAlong(sight, path, rest) {
        if (sight?.state === "current") [sight.state, sight.earlier] = ["earlier", this.peek(path)];
        for (const name of rest.length > 0 ? rest.slice(0, 1) : (sight?.children.keys() ?? []))
            if (sight?.children.has(name)) this.#keepAlong(sight.children.get(name), [...path, name], rest.slice(1));
    }
}

/** @type {(value: Value) => boolean} */
function isDerived(value) {
    return isContainer(value) && (origins.has(value) || Object.values(value).some(isDerived));
}
