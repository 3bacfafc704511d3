// What the users of a feature with counts may expect: no card doubles, and each increment counts or is a conflict.
import assert from "node:assert/strict";

export class Counts {
    screens = [];
    #increments = 0;
    #hasConcurrentIncrements = false;

    constructor(feature) {
        this.feature = feature;
    }

    note(device, { verb }) {
        if (verb !== "count" && verb !== "shift") return;
        const known = [...device.known].filter((act) => act.counts === this);
        this.#hasConcurrentIncrements ||= known.length < this.#increments;
        this.#increments++;
        device.known.add({ counts: this });
    }

    check(items, conflicts, note) {
        const total = items.reduce((sum, { count }) => sum + count, 0);
        note("items checked");
        if (this.feature.kind === "columns")
            return assert.ok(total === 0, "a card that users have moved is doubled or gone");
        assert.ok(total <= this.#increments, `invented: ${this.#increments} increments have made ${total}`);
        assert.ok(total === this.#increments || conflicts.length > 0, "unreported: an increment has lost silently");
        assert.ok(
            this.#hasConcurrentIncrements || conflicts.length === 0,
            "false alarm: a conflict without concurrent edits",
        );
    }
}
