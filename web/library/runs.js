/** @typedef {import("./operations.js").Splice} Splice */

/**
 * Changes that are reverted together. Once a step has left its stack, the runs forget it.
 * @typedef {{ stack?: Step[], isOwn: boolean }} Step
 */

/**
 * Neighbouring items with the same past. Only a deleted run, a tombstone, keeps its content.
 * @typedef {{ length: number, insertedBy: Step[], deletedBy?: Step, content?: any }} Run
 */

/** @type {Step} */
const FORGOTTEN = { isOwn: true };

/** Which steps have inserted and deleted each part of a text or list. */
export class Runs {
    /** @type {Run[]} */
    #runs = [{ length: Infinity, insertedBy: [] }];

    /**
     * Whether reverting a step of this stack would change something.
     * @param {Step[]} stack
     */
    hasEffect(stack) {
        return this.#runs.some(({ insertedBy, deletedBy }) =>
            (deletedBy ? [deletedBy] : insertedBy).some((step) => step.stack === stack),
        );
    }

    /**
     * Returns the operation that reverts a step.
     * @param {Step} step
     */
    reversal(step) {
        /** @type {import("./operations.js").Operation} */
        const operation = [];
        for (const { length, insertedBy, deletedBy, content } of this.#runs) {
            if (!deletedBy) operation.push(insertedBy.includes(step) ? -length : length);
            else if (deletedBy === step) operation.push(content);
        }
        return operation;
    }

    /**
     * An insertion goes after the tombstones at its index, as in Yjs, unless it restores some of them.
     * @param {Splice} change
     * @param {string | readonly any[]} before
     * @param {Step} step
     * @param {(deletion: Step) => boolean} mayRestore
     * @param {Promise<void>} [write] If it fails, the deleted items return by themselves.
     */
    apply({ index, removed, inserted }, before, step, mayRestore, write) {
        const [runs, start, end] = [this.#runs, this.#split(index), this.#split(index + removed)];
        let first = start;
        while (runs[first - 1]?.deletedBy) first--;
        const tombstones = runs.slice(first, end).filter(({ deletedBy }) => deletedBy && mayRestore(deletedBy));
        for (const run of runs.slice(start, end).filter(({ deletedBy }) => !deletedBy)) {
            run.content = before.slice(index, (index += run.length));
            run.deletedBy = run.insertedBy.includes(step) ? FORGOTTEN : step;
            write?.catch(() => (run.deletedBy &&= FORGOTTEN));
        }
        const restored = findParts(inserted, tombstones);
        if (!restored) runs.splice(start, 0, { length: inserted.length, insertedBy: step.isOwn ? [step] : [] });
        for (const run of restored ?? []) {
            run.insertedBy = step.isOwn ? [...run.insertedBy, step] : [];
            run.deletedBy = run.content = undefined;
        }
        this.#compact();
    }

    /**
     * Returns the number of the run that begins with the item at an index.
     * @param {number} index
     */
    #split(index) {
        for (let number = 0; ; number++) {
            const run = this.#runs[number];
            if (run.deletedBy) continue;
            if (index === 0) return number;
            if (index < run.length) {
                this.#runs.splice(number, 1, { ...run, length: index }, { ...run, length: run.length - index });
                return number + 1;
            }
            index -= run.length;
        }
    }

    #compact() {
        const runs = this.#runs;
        let count = 0;
        for (const run of runs) {
            if (run.deletedBy && !run.deletedBy.stack) continue;
            if (!run.insertedBy.every(isKept)) run.insertedBy = run.insertedBy.filter(isKept);
            const last = runs[count - 1];
            const isAlike = last?.insertedBy.length === run.insertedBy.length && !last.deletedBy && !run.deletedBy;
            if (isAlike && run.insertedBy.every((step) => last.insertedBy.includes(step))) last.length += run.length;
            else runs[count++] = run;
        }
        runs.length = count;
    }
}

/** @param {Step} step */
function isKept(step) {
    return step.stack !== undefined;
}

/**
 * Returns the tombstones whose contents make up an insertion; `undefined` if it has anything else.
 * @param {string | any[]} inserted
 * @param {Run[]} tombstones
 */
function findParts(inserted, tombstones) {
    let end = 0;
    const parts = tombstones.filter(({ length, content }) => {
        const isNext =
            end + length <= inserted.length &&
            JSON.stringify(inserted.slice(end, end + length)) === JSON.stringify(content);
        if (isNext) end += length;
        return isNext;
    });
    return end === inserted.length ? parts : undefined;
}
