import { toSplices } from "./operations.js";
import { Runs } from "./runs.js";

/** @typedef {import("./runs.js").Step} Step */

/** Edits that follow each other within this many milliseconds are undone together, as in Yjs. */
const PAUSE = 500;
/** The most steps that can be undone, as in CodeMirror; each change costs time for each. */
const DEPTH = 200;

/** Undoes and redoes the user's own edits of a text or list, and keeps what others have done since. */
export class History {
    #runs = new Runs();
    /** @type {Step[]} */
    #undoable = [];
    /** @type {Step[]} */
    #redoable = [];
    /**
     * The last deletions of others. If they undo one, its items return to their places around the user's tombstones.
     * @type {Step[]}
     */
    #foreign = [];
    /**
     * During an undo or a redo: the step that is reverted, and the one that will revert that.
     * @type {{ reverted: Step, step: Step } | undefined}
     */
    #reversal;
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
        this.stop = () => (unfollow(), void (this.#runs = new Runs()));
        const unfollow = editor.follow((change, before, origin, write) => {
            const reversal = origin === this && this.#reversal;
            if (reversal) {
                this.#runs.apply(change, before, reversal.step, (deletion) => deletion === reversal.reverted, write);
            } else if (source ? origin === source : change.local) {
                this.#runs.apply(change, before, this.#currentStep(), () => false, write);
            } else {
                const step = change.removed > 0 ? push(this.#foreign, false) : { isOwn: false };
                this.#runs.apply(change, before, step, ({ isOwn }) => !isOwn);
            }
        });
    }

    get canUndo() {
        return this.#runs.hasEffect(this.#undoable);
    }

    get canRedo() {
        return this.#runs.hasEffect(this.#redoable);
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

    #currentStep() {
        const now = performance.now();
        const composition = this.#composition();
        const continues =
            now - this.#lastEditTime < PAUSE || (composition > 0 && composition === this.#lastComposition);
        [this.#lastEditTime, this.#lastComposition] = [now, composition];
        for (const step of this.#redoable.splice(0)) step.stack = undefined;
        return (continues && this.#undoable.at(-1)) || push(this.#undoable, true);
    }

    /**
     * @param {Step[]} stack
     * @param {Step[]} opposite
     */
    #revert(stack, opposite) {
        this.endStep();
        for (let reverted; (reverted = stack.pop()); ) {
            const splices = toSplices(this.#runs.reversal(reverted));
            // Others may have deleted all that a step had inserted.
            if (splices.length > 0) {
                this.#reversal = { reverted, step: push(opposite, true) };
                this.#editor.apply(splices, this).catch((error) => this.#editor.host.report(error));
            }
            reverted.stack = this.#reversal = undefined;
            const last = splices.at(-1);
            if (!last) continue;
            const end = /** @type {number} */ (last.index + last.inserted.length);
            return this.#editor.shownIndex?.(end) ?? end;
        }
        return undefined;
    }
}

/**
 * Begins a step, and forgets the oldest if the stack is full.
 * @param {Step[]} stack
 * @param {boolean} isOwn
 */
function push(stack, isOwn) {
    /** @type {Step} */
    const step = { stack, isOwn };
    for (const oldest of stack.splice(0, stack.push(step) - DEPTH)) oldest.stack = undefined;
    return step;
}
