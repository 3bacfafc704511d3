import { checkArgument } from "./errors.js";
import { Mirror } from "./mirror.js";
import { define, isContainer, isSame } from "./values.js";
import { changeTogether } from "./watchable.js";

/** @typedef {import("./values.js").Value} Value */
/** @typedef {import("./mirror.js").Slot} Slot */

const ARRAY_MUTATORS = ["copyWithin", "fill", "pop", "push", "reverse", "shift", "sort", "splice", "unshift"];
/** The milliseconds after which a change in a held `Uint8Array` is saved. */
const BYTES_INTERVAL = 1000;

/**
 * Returns an object that always has a map's contents, and whose assignments replicate, at any depth. Concurrent changes
 * of different fields and items are all kept.
 *
 * An assignment that cannot be saved throws. If it fails only later, it is undone and becomes an unhandled rejection.
 * @template {object} [State=Record<string, Value>]
 * @param {import("./key-value.js").KeyValue} map A channel's map, or `room.state`.
 * @returns {Promise<State>}
 */
export async function observe(map) {
    checkArgument(typeof map?.assign === "function", "observe() takes a channel's map, or room.state");
    await map.ready;
    const { document } = map;
    const [reader, mirror] = [document.addReader(true, false), new Mirror()];
    /** @type {[WeakMap<object, object>, WeakMap<object, object>]} */
    const [proxies, targets] = [new WeakMap(), new WeakMap()];
    let revision = -1;
    /**
     * The last field that was read and found empty, as `??=` does before it assigns.
     * @type {{ target: object, name: string | symbol } | undefined}
     */
    let missed;
    /**
     * By object and field: the function that saves what the page has changed in the value that it has just put there.
     * @type {WeakMap<object, Map<string | symbol, () => void>>}
     */
    const savers = new WeakMap();
    /** The byte arrays that are compared at intervals, and those that will be before the next task. */
    const [polled, due] = [new WeakSet(), new WeakSet()];

    /** @type {(target: any) => any} */
    function current(target) {
        if (revision !== document.tree.revision) mirror.update(mirror.root, reader.peek([]));
        revision = document.tree.revision;
        return target;
    }

    /**
     * @param {any} target
     * @param {string | symbol} [name]
     */
    function lookUp(target, name) {
        const isField = typeof name === "string" && !Array.isArray(current(target));
        for (const { path } of mirror.slotsOf(current(target))) {
            reader.note(path, false);
            if (isField) reader.note([...path, name], !Object.hasOwn(target, name));
        }
        return target;
    }

    /**
     * Copies a value that is about to be put into `parent`. The observed objects in it keep their identity.
     * @type {(value: Value, parent: object, ancestors?: unknown[]) => Value}
     */
    function adopt(value, parent, ancestors = []) {
        if (!isContainer(value)) return value;
        const target = targets.get(value);
        const isCyclic = target ? contains(target, parent) : ancestors.includes(value);
        checkArgument(!isCyclic, "a shared object cannot contain itself");
        if (target) return target;
        const copy = (/** @type {Value} */ inner) => adopt(inner, parent, [...ancestors, value]);
        if (Array.isArray(value)) return value.map(copy);
        return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, copy(inner)]));
    }

    /**
     * Writes to each place of an object, and returns whether it has any.
     * @param {object} target
     * @param {(slot: Slot) => string[]} pathOf
     * @param {Value} value
     * @param {(slot: Slot, version: import("./version.js").Version | undefined) => void} follow
     */
    function write(target, pathOf, value, follow) {
        const slots = mirror.slotsOf(target);
        checkArgument(
            slots.length > 0 || !mirror.dropped.has(target),
            "this object was removed or replaced by another writer; read it from the shared object again",
        );
        /** @type {(value: Value, key: string) => boolean} */
        const isLive = (inner, key) => mirror.slotsOf(inner).some((slot) => slot.key === key);
        // Watchers run afterwards, so only this write changes the map, and the rest of the mirror stays current.
        changeTogether(() => {
            const replaced = slots.map((slot) => mirror.at(pathOf(slot)));
            document
                .write(
                    reader,
                    slots.map((slot) => [pathOf(slot), value]),
                    { isLive },
                )
                .catch((error) => {
                    // The write is undone with new objects.
                    for (const object of replaced.filter(isContainer)) mirror.dropped.add(object);
                    throw error;
                });
            for (const slot of slots) follow(slot, reader.peek(pathOf(slot)));
            revision = document.tree.revision;
        });
        return slots.length > 0;
    }

    /** @type {(target: any[], change: (items: any) => unknown) => any} */
    function changeArray(target, change) {
        const items = [...lookUp(target)];
        const result = change(items);
        const isStored = write(
            target,
            ({ path }) => path,
            items,
            (slot, version) => mirror.updateItems(slot, version, items),
        );
        if (!isStored) change(target);
        return result === items ? target : result;
    }

    /** @type {(target: any, name: string | symbol, value: Value) => boolean} */
    function set(target, name, value) {
        checkArgument(typeof name === "string", "a shared object has no symbol keys");
        const isFirst = missed?.target === target && missed?.name === name;
        const [adopted, former] = [adopt(value, current(target)), target[name]];
        const isArray = Array.isArray(target);
        if (
            isArray &&
            (!/^\d+$/.test(name) || [former, adopted].some((item) => item === undefined || isContainer(item)))
        ) {
            changeArray(target, (items) => (items[name] = adopted));
        } else {
            const nameIn = (/** @type {Slot} */ slot) => (isArray ? [...slot.children.keys()][Number(name)] : name);
            /** @type {(slot: Slot, version: any) => void} */
            const follow = (slot, version) => mirror.updateChild(slot, nameIn(slot), version, adopted, name);
            if (!write(target, (slot) => [...slot.path, nameIn(slot)], adopted, follow))
                void (value === undefined ? delete target[name] : define(target, name, adopted));
        }
        missed = undefined;
        savers.get(target)?.delete(name);
        if (value instanceof Uint8Array) followBytes(target, name, value);
        else if (isFirst && isContainer(value) && !targets.has(value)) followOriginal(target, name, value);
        return true;
    }

    /**
     * The result of `state.list ??= []` is the page's own array. What the page changes in it before it returns or
     * awaits is saved. Then it is frozen, so that a later change throws.
     * @type {(target: any, name: string, original: object) => void}
     */
    function followOriginal(target, name, original) {
        const before = adopt(original, target);
        function save() {
            if (isSame(before, adopt(original, target))) return;
            checkArgument(
                isSame(before, target[name]),
                `"${name}" was changed both in the shared object and in its original`,
            );
            missed = { target, name };
            set(target, name, original);
        }
        savers.set(target, (savers.get(target) ?? new Map()).set(name, save));
        queueMicrotask(() => {
            if (savers.get(target)?.get(name) === save) save();
            if (savers.get(target)?.get(name) === save && savers.get(target)?.delete(name)) freeze(original);
        });
    }

    /**
     * A `Uint8Array` can have no proxy. It is compared with the stored one when the page returns or awaits, and then
     * at intervals, for as long as it is in the state.
     * @type {(target: any, name: string, bytes: Uint8Array) => void}
     */
    function followBytes(target, name, bytes) {
        function save() {
            const [slot] = current(target)[name] === bytes ? mirror.slotsOf(target) : [];
            const inner = Array.isArray(target)
                ? [...(slot?.children.values() ?? [])][Number(name)]
                : slot?.children.get(name);
            if (inner && !isSame(inner.version?.content, bytes)) set(target, name, bytes);
            return inner;
        }
        /** @type {() => void} */
        const poll = () =>
            /** @type {any} */ (setTimeout(() => (save() ? poll() : polled.delete(bytes)), BYTES_INTERVAL)).unref?.();
        if (!polled.has(bytes)) (polled.add(bytes), poll());
        if (!due.has(bytes)) (due.add(bytes), queueMicrotask(() => (due.delete(bytes), save())));
    }

    /** @param {Value} value */
    function freeze(value) {
        if (isContainer(value) && !targets.has(value)) Object.values(Object.freeze(value)).forEach(freeze);
    }

    /** @type {ProxyHandler<any>} */
    const handler = {
        get(target, name) {
            savers.get(target)?.get(name)?.();
            const value = lookUp(target, name)[name];
            if (!value) missed = { target, name };
            if (value instanceof Uint8Array) followBytes(target, String(name), value);
            if (Object.hasOwn(target, name)) return view(value);
            if (!Array.isArray(target) || !ARRAY_MUTATORS.includes(String(name))) return Reflect.get(target, name);
            return (/** @type {unknown[]} */ ...args) => {
                const adopted = args.map((argument) => adopt(argument, current(target)));
                const result = changeArray(target, (items) => items[name](...adopted));
                return name === "splice" ? result.map(view) : view(result);
            };
        },
        set,
        deleteProperty: (target, name) => set(target, name, undefined),
        defineProperty: () => false,
        preventExtensions: () => false,
        has: (target, name) => name in lookUp(target, name),
        ownKeys(target) {
            if (Array.isArray(lookUp(target))) return Reflect.ownKeys(target);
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

    return view(current(mirror.root.value));
}

/** @type {(outer: Value, inner: object) => boolean} */
function contains(outer, inner) {
    return outer === inner || (isContainer(outer) && Object.values(outer).some((part) => contains(part, inner)));
}
