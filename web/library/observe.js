import { checkArgument } from "./errors.js";
import { Guess } from "./guesses.js";
import { field } from "./merge.js";
import { isContainer, Mirror, visit } from "./mirror.js";
import { Reads } from "./recent.js";
import { assignments, read } from "./tree.js";
import { UnobservedValues } from "./unobserved.js";
import { define, encodeValue, isPlainObject } from "./values.js";
import { changeTogether } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */

const ARRAY_MUTATORS = ["copyWithin", "fill", "pop", "push", "reverse", "shift", "sort", "splice", "unshift"];

/**
 * Returns an object that always has a map's contents, and whose assignments replicate, at any depth. Concurrent writes
 * to different fields are all kept. An array is one value, of which the latest write wins. A default, as in
 * `state.items ??= []`, never replaces what a peer has.
 *
 * An assignment has no promise, so a write that fails is undone and becomes an unhandled rejection.
 * @template {object} [State=Record<string, Value>]
 * @param {import("./key-value.js").KeyValue} map A channel's map, or `room.state`.
 * @returns {Promise<State>}
 */
export async function observe(map) {
    checkArgument(typeof map?.assign === "function", "observe() takes a channel's map, or room.state");
    await map.ready;
    const mirror = new Mirror();
    /** @type {[WeakMap<object, object>, WeakMap<object, object>]} */
    const [proxies, targets] = [new WeakMap(), new WeakMap()];
    /** How often a key of the map has changed, and how many of those changes the mirror has. */
    let [changeCount, mirroredCount] = [0, -1];
    map.followKeys(() => changeCount++);
    const unobserved = new UnobservedValues((value) => targets.has(value));
    /**
     * The last field that was read and found empty, as `??=` does before it assigns.
     * @type {{ target: object, name: string | symbol } | undefined}
     */
    let missed;
    /**
     * For each object: the fields that the program has just looked for in vain, and how it has read all of them.
     * @type {Reads<object, { absent: Set<string>, source?: import("./tree.js").Manner["source"] }>}
     */
    const reads = new Reads();
    const readsOf = (/** @type {object} */ target) =>
        reads.current.get(target) ?? reads.current.note(target, { absent: new Set() });

    /** @type {(target: any, name: string | symbol) => any} */
    function lookUp(target, name) {
        if (name in current(target) || typeof name !== "string" || name === "then") return target;
        if (name === "toJSON") readsOf(target).source = "read";
        else readsOf(target).absent.add(name);
        return target;
    }

    /** @type {(target: any, name: string, value: Value) => import("./tree.js").Manner} */
    function mannerOf(target, name, value) {
        const [{ absent, source }, former] = [readsOf(target), field(target, name)];
        const isMissed = missed?.target === target && missed?.name === name;
        // One missing field, such as `isInitialised`, may stand for several.
        const isGuess = former === null ? isMissed : absent.size > 0 || source === "copied";
        if (isContainer(value)) absent.delete(name);
        if (!isPlainObject(former)) return { isGuess, source: "read" };
        const keepsObject = Object.entries(former).some(
            ([key, inner]) => isContainer(inner) && inner === field(value, key),
        );
        return { source: keepsObject ? "copied" : reads.current.get(former)?.source };
    }

    /** @type {(value: object, target: any, name: string | symbol) => void} */
    function watchUnobserved(value, target, name) {
        const stored = target[name];
        unobserved.watch(value, String(name), () => current(target)[name] === stored);
    }

    /** @type {(target: any) => any} */
    function current(target) {
        if (mirroredCount !== changeCount) mirror.update(read(map, []));
        mirroredCount = changeCount;
        return target;
    }

    /**
     * Copies a value that is about to be put into `parent`. The observed objects in it keep their identity.
     * @type {(value: Value, parent: object, ancestors?: unknown[]) => Value}
     */
    function adopt(value, parent, ancestors = []) {
        if (!isContainer(value)) return value;
        const target = targets.get(value);
        let isCyclic = ancestors.includes(value);
        visit(target, [], (inner) => (isCyclic ||= inner === parent));
        checkArgument(!isCyclic, "a shared object cannot contain itself");
        if (target) return target;
        const copy = (/** @type {Value} */ inner) => adopt(inner, parent, [...ancestors, value]);
        if (Array.isArray(value)) return value.map(copy);
        return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, copy(inner)]));
    }

    /**
     * Changes an object of the mirror, and writes that field, or the outermost array around it.
     * @type {(target: any, name: string, change: () => unknown, manner?: import("./tree.js").Manner) => any}
     */
    function write(target, name, change, manner = { source: "read" }) {
        const paths = mirror.pathsTo(current(target));
        checkArgument(
            paths.length > 0 || !mirror.wasDropped(target),
            "this object was removed or replaced by another writer; read it from the shared object again",
        );
        // If the change is not stored, the next access restores the mirror.
        mirroredCount = -1;
        const prefixes = paths.map((path) => mirror.storedValue([...path, name]).prefix);
        const replaced = prefixes.flatMap((prefix) => mirror.beginChange(prefix));
        const [result, values] = [change(), Object.create(null)];
        for (const prefix of prefixes)
            Object.assign(values, assignments(map, prefix, mirror.storedValue(prefix).value, manner));
        // What cannot be stored throws at the assignment.
        for (const leaf of Object.values(values)) if (leaf !== undefined && !(leaf instanceof Guess)) encodeValue(leaf);
        // Watchers run afterwards, so only this write changes the map, and the rest of the mirror stays current.
        changeTogether(() => {
            const before = changeCount;
            map.assignInOrder(() => values).catch((error) => (mirror.noteFailure(replaced), Promise.reject(error)));
            // The write has failed, unless it assigns what was there.
            if (changeCount === before && !prefixes.every((prefix) => mirror.has(prefix, read(map, prefix)))) return;
            for (const prefix of prefixes) mirror.updateAt(prefix, read(map, prefix));
            mirroredCount = changeCount;
        });
        return result;
    }

    /** @type {(target: any, name: string | symbol, value: Value) => boolean} */
    function set(target, name, value) {
        checkArgument(typeof name === "string", "a shared object has no symbol keys");
        const adopted = adopt(value, current(target));
        // As in `state.todos = state.todos || {}`, which must not replace the object.
        if (isContainer(adopted) && adopted === target[name]) return true;
        const change = () => {
            if (value === undefined) delete target[name];
            else if (Object.hasOwn(target, name)) target[name] = adopted;
            else define(target, name, adopted);
        };
        write(target, name, change, mannerOf(target, name, adopted));
        // After any other assignment, the caller may well reuse its own object.
        if (missed?.target === target && missed?.name === name && typeof value === "object" && value !== null)
            watchUnobserved(value, target, name);
        missed = undefined;
        return true;
    }

    /** @type {(target: any, name: string, args: unknown[]) => unknown} */
    function mutate(target, name, args) {
        const adopted = args.map((argument) => adopt(argument, current(target)));
        const result = write(target, "length", () => target[name](...adopted));
        return name === "splice" ? result.map(view) : view(result);
    }

    /** @type {ProxyHandler<any>} */
    const handler = {
        get(target, name) {
            const value = lookUp(target, name)[name];
            if (!value) missed = { target, name };
            if (value instanceof Uint8Array) watchUnobserved(value, target, name);
            if (Object.hasOwn(target, name)) return view(value);
            if (!Array.isArray(target) || !ARRAY_MUTATORS.includes(String(name))) return Reflect.get(target, name);
            return (/** @type {unknown[]} */ ...args) => mutate(target, String(name), args);
        },
        set,
        deleteProperty: (target, name) => set(target, name, undefined),
        defineProperty: () => false,
        preventExtensions: () => false,
        has: (target, name) => name in lookUp(target, name),
        ownKeys(target) {
            if (Array.isArray(current(target))) return Reflect.ownKeys(target);
            readsOf(target).source ??= "copied";
            // Fields are sorted, so that all peers list them alike.
            const names = Object.keys(target).sort();
            return Reflect.ownKeys(Object.fromEntries(names.map((name) => [name, 0])));
        },
        getOwnPropertyDescriptor(target, name) {
            const descriptor = Reflect.getOwnPropertyDescriptor(lookUp(target, name), name);
            return descriptor && { ...descriptor, value: view(descriptor.value) };
        },
    };

    /** @type {(value: Value) => any} */
    function view(value) {
        if (!isContainer(value)) return value;
        const proxy = proxies.get(value) ?? new Proxy(value, handler);
        proxies.set(value, proxy);
        targets.set(proxy, value);
        return proxy;
    }

    return view(mirror.root);
}
