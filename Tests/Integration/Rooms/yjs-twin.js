// The same edits in Yjs, for stories in which each edit reaches all peers before the next.
import { createRequire } from "node:module";

const Y = createRequire(import.meta.url)("yjs");
// Yjs 13.5 undoes only the first part of a restored item that was split since, so each character stays an item.
Y.Item.prototype.mergeWith = () => false;

export class YjsTwin {
    /** Each user has a document, because Yjs keeps what an undo has restored only in the document that made it. */
    #users = new Map();
    #relay = new Y.Doc();
    objects = {};

    get value() {
        return this.#relay.getText().toString();
    }

    /** Opens a user's document anew, as a reload does. */
    bind(user) {
        const doc = new Y.Doc();
        Y.applyUpdate(doc, Y.encodeStateAsUpdate(this.#relay));
        doc.on("update", (update, origin) => {
            if (origin === this) return;
            const others = [...this.#users.values()].map(({ text }) => text.doc).filter((other) => other !== doc);
            for (const other of [this.#relay, ...others]) Y.applyUpdate(other, update, this);
        });
        const history = new Y.UndoManager(doc.getText(), { trackedOrigins: new Set(["field"]), captureTimeout: 0 });
        this.#users.set(user, { text: doc.getText(), history });
    }

    apply({ index, deleted, inserted }, user, origin = "field") {
        const { text } = this.#users.get(user);
        text.doc.transact(() => {
            for (const character of inserted) (text.insert(index, character), (index += character.length));
            text.delete(index, deleted.length);
        }, origin);
    }

    revert(user, isRedo) {
        this.#users.get(user).history[isRedo ? "redo" : "undo"]();
    }

    /** Returns a function that gives the current index of a place. */
    position(index) {
        const position = Y.createRelativePositionFromTypeIndex(this.#relay.getText(), index, -1);
        return () => Y.createAbsolutePositionFromRelativePosition(position, this.#relay).index;
    }
}
