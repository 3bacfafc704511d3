// Shares the selections of an editor through presence, as positions that survive concurrent edits.

/** @typedef {import("../../library/index.js").Cursor} Cursor */

/**
 * @param {import("../../library/index.js").Channel} channel
 * @param {import("../../library/index.js").SharedText} text
 * @param {() => void} draw Is called when a peer's selection is new.
 */
export function shareSelections(channel, text, draw) {
    /** @type {{ id: string, ends: (Cursor | undefined)[] }[]} */
    let selections = [];
    let [published, round] = ["", 0];

    async function locateAll() {
        const own = ++round;
        const peers = Object.entries(channel.presence.value).filter(
            ([, ends]) => Array.isArray(ends) && ends.length === 2,
        );
        // A peer may send anything.
        const locate = (/** @type {string} */ position) => text.locate(position).catch(() => undefined);
        const located = await Promise.all(
            peers.map(async ([id, ends]) => ({ id, ends: await Promise.all(ends.map(locate)) })),
        );
        if (own !== round) return;
        selections = located;
        draw();
    }

    channel.presence.watch(locateAll);
    // A position can arrive before the text that it names.
    text.watch(() => selections.some(({ ends }) => ends.includes(undefined)) && locateAll());
    return {
        /** Returns the peers' selections, with their current indices. */
        list: () =>
            selections.flatMap(({ id, ends: [anchor, caret] }) =>
                anchor && caret ? [{ id, anchor: anchor.index, caret: caret.index }] : [],
            ),
        /** @param {number[]} ends The anchor and the caret. */
        async publish(ends) {
            // During a composition, the editor has other indices than the text.
            const positions = await Promise.all(ends.map((index) => text.position(index))).catch(() => undefined);
            if (positions && published !== (published = String(positions))) await channel.presence.set(positions);
        },
    };
}
