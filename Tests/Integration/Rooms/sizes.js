// Two linked nodes take turns to write one value, with calls and histories of any size. No call may be refused, both
// must then have what the model has, and the other node must never show a part of a call.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { Draw } from "./draw.js";
import { describe, Subject } from "./subject.js";

/** The most bytes of a call. Few stories come near the documented 8 MiB, because that takes long. */
const CALL_LIMITS = [...Array(15).fill(500_000), 8_000_000];
const [ROUNDS, LONGEST_HISTORY] = [3, 2000];

export async function run(seed, { join, steps, note }) {
    const draw = new Draw(seed);
    const subject = new Subject(seed, draw);
    const [callLimit, writes] = [draw.pick(CALL_LIMITS), draw.some(subject.writes)];
    steps.push(subject.title);

    const rooms = [await join("first"), await join("second")];
    rooms.forEach((room, index) => room.on("signal", ({ text }) => rooms[1 - index].receiveSignal(text)));
    const views = await Promise.all(rooms.map((room) => subject.open(room, rooms[0].key)));
    await rooms[0].connect(rooms[1].key);
    if (subject.isClosed) await views[0].channel.add(rooms[1].key, "writer");

    async function settle(writer) {
        await rooms[writer].sync({ peers: 1, timeout: 600_000 });
        await subject.check(views[writer], "the writer");
        await rooms[1 - writer].sync({ peers: 1, timeout: 600_000 });
        await subject.check(views[1 - writer], "the peer");
        // A nested value refuses edits once a peer has deleted it.
        views[1 - writer] = await subject.open(rooms[1 - writer], rooms[0].key);
        await views[1 - writer].ready;
        note("items checked");
    }

    async function history(writer) {
        const count = draw.size(subject.type.longestHistory ?? LONGEST_HISTORY, 3);
        const [adds, others] = [draw.some(subject.type.adds), draw.below(3) ? [] : writes];
        steps.push(`${count} small calls of ${[...new Set([...adds, ...others])].join(" and ")}`);
        const next = () => draw.pick(others.length && !draw.below(4) ? others : adds);
        const write = () => views[writer].write(next(), draw.size(8));
        for (let left = count, together; left > 0; left -= together) {
            together = Math.min(left, 1 + draw.below(400));
            await Promise.all(Array.from({ length: together }, write));
        }
        note("small calls", count);
        await settle(writer);
    }

    async function call(writer) {
        const [name, size] = [draw.pick(writes), draw.size(callLimit, 3)];
        const [before, seen] = [structuredClone(subject.model), []];
        steps.push(`${name} of size ${size}`);
        const stop = views[1 - writer].watch((value) => seen.push(structuredClone(value)));
        await views[writer].write(name, size);
        await settle(writer);
        stop();
        note(`calls of size 1e${Math.floor(Math.log10(size))}`);
        // Shared state is not atomic.
        for (const value of subject.isState ? [] : seen) {
            if (!isDeepStrictEqual(value, before) && !isDeepStrictEqual(value, subject.model))
                assert.fail(`the peer has shown a part of a call: ${describe(value)}`);
        }
    }

    await Promise.all(views.map(({ ready }) => ready));
    await settle(0);
    for (let round = 0; round < ROUNDS; round++) {
        if (round === 0 || draw.below(3) === 0) await history(draw.below(2));
        for (let count = 1 + draw.below(2); count > 0; count--) await call(draw.below(2));
    }
    steps.push("reload");
    for (const room of rooms) await room.leave();
    const reloaded = await subject.open(await join(draw.pick(["first", "second"])), rooms[0].key);
    await reloaded.ready;
    await subject.check(reloaded, "a node that has reloaded");
}
