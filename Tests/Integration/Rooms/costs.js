// A node makes a burst of small writes without awaiting any, and another node a longer one of the same kind. The work
// must grow no faster than the burst.
import assert from "node:assert/strict";
// This must be loaded before the library.
import { countWork } from "./work.js";
import { Draw } from "./draw.js";
import { Subject } from "./subject.js";

/**
 * The core puts up to 2,048 edits in one batch, and halves a longer call until it fits. An edit costs more in a fuller
 * batch, so the short burst has more than half of that number.
 */
const SHORT = 1100;
/** Linear work grows by `FACTOR`, and quadratic work by its square. The limit leaves room for logarithms and chance. */
const [FACTOR, LIMIT] = [4, 7];

async function measure(seed, count, { join, steps }, mostSteps) {
    const draw = new Draw(seed);
    const subject = new Subject(seed, draw);
    const writes = [...new Set([draw.pick(subject.type.adds), ...draw.some(subject.writes)])];
    const [isWatched, isLoaded, isOrdered] = [draw.below(2), draw.below(4), draw.below(2)];
    const manner = `${isWatched ? "" : "un"}watched, ${isLoaded ? "after" : "before"} ready`;
    steps.push(`${subject.title}, ${manner}: ${count} calls of ${writes.join(isOrdered ? " then " : " or ")}`);

    const room = await join(`burst${count}`);
    const view = await subject.open(room, room.key);
    if (isWatched) view.watchQuietly();
    if (isLoaded) await view.ready;
    const next = (index) => (isOrdered ? writes[Math.floor((index * writes.length) / count)] : draw.pick(writes));
    const work = await countWork(async () => {
        await Promise.all(Array.from({ length: count }, (_, index) => view.write(next(index), draw.size(8))));
        // This waits for assignments too, which have no promise.
        await room.leave();
    }, mostSteps);
    assert.ok(work.steps !== mostSteps, `the longer burst takes over ${LIMIT} times the steps in wasm: ${mostSteps}`);
    await subject.check(view, "the writer");
    return work;
}

export async function run(seed, platform) {
    const short = await measure(seed, SHORT, platform);
    const long = await measure(seed, SHORT * FACTOR, platform, LIMIT * short.steps);
    const growth = long.blocks / short.blocks;
    assert.ok(growth < LIMIT, `the longer burst takes ${growth.toFixed(1)} times the blocks of JavaScript`);
    platform.note("items checked");
}
