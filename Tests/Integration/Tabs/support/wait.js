// Waiting for conditions. The limits are generous, because only a failing test reaches them.
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";

const LIMIT = Number(process.env.MESH_WAIT ?? 90) * 1000;

async function poll(read, accepts, describe) {
    const end = Date.now() + LIMIT;
    for (;;) {
        const value = await read();
        if (accepts(value)) return value;
        if (Date.now() > end) throw new Error(`after ${LIMIT / 1000} s, ${describe(inspect(value, { depth: 5 }))}`);
        await sleep(50);
    }
}

/** Waits until `read` returns a truthy value, and returns it. */
export function until(read, what = read) {
    return poll(read, Boolean, (value) => `this is still ${value}: ${what}`);
}

/** Waits until `read` returns `expected`. */
export function untilEqual(read, expected, what = read) {
    return poll(
        read,
        (value) => isDeepStrictEqual(value, expected),
        (value) => `${what}\nis ${value}\nand not ${inspect(expected, { depth: 5 })}`,
    );
}

/** Repeats a call that can time out while the members of a new room are still learning of each other. */
export function eventually(tab, script, ...args) {
    return until(
        () =>
            tab.run(script, ...args).then(
                (value) => ({ value }),
                (error) => {
                    if (!["unavailable", "outcome-unknown", "no-raft-group", "no-replicas"].includes(error.code))
                        throw error;
                },
            ),
        script,
    ).then(({ value }) => value);
}
