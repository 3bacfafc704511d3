// The same edits in Yjs, for stories in which each edit reaches all peers before the next.
import { createRequire } from "node:module";

const Y = createRequire(import.meta.url)("yjs");

export class YjsTwin {
    #text = new Y.Doc().getText();
    #histories = new Map();
    objects = {};

    get value() {
        return this.#text.toString();
    }

    /** Begins a user's history anew, as a new binding does. */
    bind(user) {
        this.#histories.get(user)?.destroy();
        this.#histories.set(
            user,
            new Y.UndoManager(this.#text, { trackedOrigins: new Set([user]), captureTimeout: 0 }),
        );
    }

    apply({ index, deleted, inserted }, user) {
        this.#text.doc.transact(() => {
            this.#text.insert(index, inserted);
            this.#text.delete(index + inserted.length, deleted.length);
        }, user ?? "script");
    }

    revert(user, isRedo) {
        this.#histories.get(user)[isRedo ? "redo" : "undo"]();
    }

    /** Returns a function that gives the current index of a place. */
    position(index) {
        const position = Y.createRelativePositionFromTypeIndex(this.#text, index, -1);
        return () => Y.createAbsolutePositionFromRelativePosition(position, this.#text.doc).index;
    }
}
