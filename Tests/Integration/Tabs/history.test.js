// The undo history without a core, on users whose edits reach the others at once.
import assert from "node:assert/strict";
import { History } from "../../../web/library/history.js";
import { applySplices } from "../../../web/library/operations.js";
import { YjsTwin } from "../Rooms/yjs-twin.js";
import { seededRandom } from "./support/random.js";

function sharedText(userCount) {
    const [shared, followers] = [{ value: "" }, []];
    shared.users = Array.from({ length: userCount }, (_, user) => {
        const apply = async (splices, origin) => {
            for (const splice of splices) {
                const before = shared.value;
                shared.value = applySplices(before, [splice]);
                followers.forEach((follow, other) => follow({ ...splice, local: other === user }, before, origin));
            }
        };
        const history = new History({ apply, follow: (follower) => (followers[user] = follower) });
        const edit = (index, removed, inserted) => (history.endStep(), apply([{ index, removed, inserted }]));
        return { history, edit };
    });
    return shared;
}

export const tests = {
    "a restored item returns between those that another user has deleted and restored"() {
        const text = sharedText(2);
        const [ada, bob] = text.users;
        ada.edit(0, 0, "abc");
        ada.edit(1, 1, "");
        bob.edit(0, 2, "");
        bob.history.undo();
        assert.equal(ada.history.undo(), 2);
        assert.equal(text.value, "abc");
    },

    "undo and redo give the text of Yjs"() {
        for (let seed = 1; seed <= 500; seed++) {
            const [random, text, twin] = [seededRandom(Math.imul(seed, 0x9e3779b1)), sharedText(3), new YjsTwin()];
            const steps = [];
            for (const user of text.users.keys()) twin.bind(user);
            for (let step = 0, count = 0; step < 40; step++) {
                const [user, kind] = [random(3), random(6)];
                const { history, edit } = text.users[user];
                if (kind < 3) {
                    const [before, can] = [text.value, kind === 0 ? history.canRedo : history.canUndo];
                    history[kind === 0 ? "redo" : "undo"]();
                    twin.revert(user, kind === 0);
                    steps.push(`${user} ${kind === 0 ? "redo" : "undo"}`);
                    assert.equal(text.value !== before, can, `seed ${seed}`);
                } else {
                    const index = random(text.value.length + 1);
                    const deleted = text.value.slice(index, index + random(4));
                    const codes = Array.from({ length: random(3) + Number(!deleted) }, () => 0x4e00 + count++);
                    const inserted = String.fromCharCode(...codes);
                    edit(index, deleted.length, inserted);
                    twin.apply({ index, deleted, inserted }, user);
                    steps.push(`${user} at ${index} -${deleted} +${inserted}`);
                }
                assert.equal(text.value, twin.value, `seed ${seed}: ${text.value}, not ${twin.value}, after ${steps}`);
            }
        }
    },
};
