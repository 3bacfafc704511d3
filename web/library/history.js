import { compose, fromSplices, inverse, toSplices, transform } from "./operations.js";

/** @typedef {import("./operations.js").Operation} Operation */

/** Edits that follow each other within this many milliseconds are undone together, as in Yjs. */
const PAUSE = 500;
/** The most steps that can be undone, as in CodeMirror; each change of a peer costs time for each. */
const DEPTH = 200;

/** Undoes and redoes the user's own edits of a text or list, and keeps what others have done since. */
export class History {
    /** @type {Operation[]} */
    #undoable = [];
    /** @type {Operation[]} */
    #redoable = [];
    /**
     * During an undo or a redo, the stack whose last step reverts it.
     * @type {Operation[] | undefined}
     */
    #opposite;
    #lastEditTime = -Infinity;
    #lastComposition = 0;
    #composition;
    #editor;

    /**
     * @param {import("./sequences.js").Editor} editor
     * @param {object} [source] The origin of the edits to record; by default all of this page.
     * @param {() => number} [composition] Numbers the input whose edits are one step, however slow; 0 for none.
     */
    constructor(editor, source, composition = () => 0) {
        this.#editor = editor;
        this.#composition = composition;
        /** Ends the recording, and forgets all steps. */
        this.stop = () => (unfollow(), void (this.#undoable.length = this.#redoable.length = 0));
        const unfollow = editor.follow((change, before, origin) => {
            const reversal = fromSplices([inverse(change, before)]);
            if (origin === this && this.#opposite) return extend(this.#opposite, reversal);
            if (source ? origin === source : change.local) return this.#record(reversal);
            for (const stack of [this.#undoable, this.#redoable]) rebase(stack, fromSplices([change]));
        });
    }

    get canUndo() {
        return this.#undoable.some(hasEffect);
    }

    get canRedo() {
        return this.#redoable.some(hasEffect);
    }

    /** Reverts the last step, and returns the index at which a caret belongs; `undefined` if there is no step. */
    undo() {
        return this.#revert(this.#undoable, this.#redoable);
    }

    /** Reverts the last `undo`, with the same result. */
    redo() {
        return this.#revert(this.#redoable, this.#undoable);
    }

    /** Makes the next edit a step of its own, however soon it follows. */
    endStep() {
        [this.#lastEditTime, this.#lastComposition] = [-Infinity, 0];
    }

    /** @param {Operation} reversal */
    #record(reversal) {
        const now = performance.now();
        const composition = this.#composition();
        const continues =
            now - this.#lastEditTime < PAUSE || (composition > 0 && composition === this.#lastComposition);
        this.#lastComposition = composition;
        if (!continues && this.#undoable.push([]) > DEPTH) this.#undoable.shift();
        extend(this.#undoable, reversal);
        this.#lastEditTime = now;
        this.#redoable.length = 0;
    }

    /**
     * @param {Operation[]} stack
     * @param {Operation[]} opposite
     */
    #revert(stack, opposite) {
        let step = stack.pop();
        // Others may have deleted all that a step had inserted.
        while (step && !hasEffect(step)) step = stack.pop();
        this.endStep();
        if (!step) return undefined;
        const splices = toSplices(step);
        (this.#opposite = opposite).push([]);
        this.#editor.apply(splices, this).catch((error) => this.#editor.host.report(error));
        this.#opposite = undefined;
        const { index, inserted } = splices[splices.length - 1];
        return /** @type {number} */ (index + inserted.length);
    }
}

/** @param {Operation} step */
function hasEffect(step) {
    return step.some((part) => typeof part !== "number" || part < 0);
}

/**
 * @param {Operation[]} stack
 * @param {Operation} reversal Is performed before the last step.
 */
function extend(stack, reversal) {
    stack.push(compose(reversal, stack.pop() ?? []));
}

/**
 * Makes the steps apply after a change that stays.
 * @param {Operation[]} stack
 * @param {Operation} change
 */
function rebase(stack, change) {
    for (let index = stack.length - 1; index >= 0; index--)
        [stack[index], change] = [transform(stack[index], change, true), transform(change, stack[index], false)];
}
