// Two kinds of values look like a part of an observed object, although no proxy can see them change: the result of
// `state.users ??= {}`, which is the caller's own object, and a `Uint8Array`.
import { areEqual } from "./values.js";

/** @typedef {import("./values.js").Value} Value */

/** The milliseconds for which a value is watched, which covers a function that awaits something in between. */
const PERIOD = 1000;

/** Warns of changes to such values, which would otherwise be lost silently. */
export class UnobservedValues {
    /** @type {WeakSet<object>} */
    #watched = new WeakSet();
    #isObserved;

    /** @param {(value: Value) => boolean} isObserved Whether the changes to an object do replicate. */
    constructor(isObserved) {
        this.#isObserved = isObserved;
    }

    /**
     * @param {object} value
     * @param {string} name The field that the value stands for.
     * @param {() => boolean} isCurrent Whether that field has not been assigned since.
     */
    watch(value, name, isCurrent) {
        if (this.#watched.has(value) || this.#isObserved(value)) return;
        this.#watched.add(value);
        const before = this.#snapshot(value);
        setTimeout(() => {
            this.#watched.delete(value);
            if (this.#isUnchanged(value, before) || !isCurrent()) return;
            const advice =
                value instanceof Uint8Array
                    ? "a Uint8Array is not observed; assign it again after changing it"
                    : "an assigned object is copied; read it from the shared object before changing it";
            console.warn(`Mesh: a change to "${name}" was neither saved nor sent, because ${advice}`);
        }, PERIOD);
    }

    /** @type {(value: object) => Uint8Array | string} */
    #snapshot(value) {
        if (value instanceof Uint8Array) return new Uint8Array(value);
        try {
            return JSON.stringify(value, (_, inner) =>
                this.#isObserved(inner) || inner instanceof Uint8Array ? null : inner,
            );
        } catch {
            // The caller has since put something into its object that is no value.
            return "";
        }
    }

    /** @type {(value: any, before: Uint8Array | string) => boolean} */
    #isUnchanged(value, before) {
        return typeof before === "string" ? this.#snapshot(value) === before : areEqual(value, before);
    }
}
