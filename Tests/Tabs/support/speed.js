import { loadavg } from "node:os";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { startChromium } from "./browsers.js";
import { startHub } from "./fixture.js";
import { serveApplication } from "./site.js";

const [MESSAGES, INTERVAL, PATIENCE, QUIET] = [100, 50, 15_000, 3000];

/**
 * `start` runs the servers. `join` runs in the page: it loads the library, calls `linked` for each new link and
 * `received` for each value, and returns a function for each way to send.
 */
const mesh = {
    name: "Mesh",
    async start() {
        const [hub, site] = [await startHub(), await serveApplication()];
        return { page: site.url, address: hub.link, close: () => (site.close(), hub.kill()) };
    },
    async join(link, linked, received) {
        const room = await (await window.load("mesh-room")).join(link);
        room.on("status", ({ links }) => links > 0 && linked(links));
        room.on("message", (value) => received("broadcast", value));
        room.state.watch((values) => Object.values(values).forEach((value) => received("state", value)));
        const log = room.channel("speed").log("log");
        log.watch((entries) => entries.forEach(({ value }) => received("channel", value)));
        return {
            broadcast: (value) => room.send(value),
            state: (value) => room.state.set(value, value),
            channel: (value) => log.append(value),
        };
    },
};

function joinInPage(subject, address) {
    return `async () => {
        const now = (window.now = () => performance.timeOrigin + performance.now());
        const [start, seen] = [now(), new Set()];
        window.delays = {};
        window.senders = await ({ ${subject.join} }).join(${JSON.stringify(address)}, (count) => {
            window.firstLink ??= now() - start;
            window.links = count;
        }, (way, value) => {
            if (seen.has(value) || window.sent?.has(value)) return;
            seen.add(value);
            (window.delays[way] ??= []).push(now() - parseFloat(value));
        });
        return Object.keys(window.senders);
    }`;
}

/** Waits until `read` has not changed for a while, or satisfies `isDone`. */
async function settle(read, isDone, quiet) {
    let [value, since] = [await read(), Date.now()];
    while (!isDone(value) && Date.now() - since < quiet) {
        await sleep(200);
        const next = await read();
        if (String(next) !== String(value)) [value, since] = [next, Date.now()];
    }
    return value;
}

async function measure(subject, count, result) {
    // Throttling would penalise a library that has its timers on the page.
    const browser = await startChromium("--disable-background-timer-throttling", "--disable-renderer-backgrounding");
    const { page, address, close } = await subject.start();
    const tabs = [];
    const all = (script, ...args) => Promise.all(tabs.map((tab) => tab.run(script, ...args)));
    for (let index = 0; index < count; index++) tabs.push(await browser.open(page));
    await sleep(QUIET);
    let ways;
    for (const [index, tab] of tabs.entries()) {
        ways = await tab.run(joinInPage(subject, address));
        if (index > 0)
            result.links.push((await settle(() => tab.run(() => window.firstLink), Boolean, PATIENCE)) ?? Infinity);
        process.stderr.write(`${index + 1} `);
        await sleep(500);
    }
    await settle(
        () => all(() => window.links),
        () => false,
        QUIET,
    );
    for (const way of ways) {
        process.stderr.write(`${way} `);
        for (let number = 0; number < MESSAGES; number++) {
            await tabs[number % count].run(
                (way, number) => {
                    const value = `${window.now()} ${way} ${number}`;
                    (window.sent ??= new Set()).add(value);
                    window.senders[way](value);
                },
                way,
                number,
            );
            await sleep(INTERVAL);
        }
        const due = MESSAGES * (count - 1);
        const delays = await settle(
            async () => (await all((way) => window.delays[way] ?? [], way)).flat(),
            ({ length }) => length === due,
            QUIET,
        );
        result.ways[way] ??= { due: 0, delays: [] };
        result.ways[way].due += due;
        result.ways[way].delays.push(...delays);
    }
    console.error();
    await browser.close();
    await close();
}

function summary(values) {
    const sorted = [...values].sort((first, second) => first - second);
    const at = (share) => sorted[Math.floor((sorted.length - 1) * share)]?.toFixed(1);
    return `best ${at(0)} ms, median ${at(0.5)} ms, 95th percentile ${at(0.95)} ms, worst ${at(1)} ms`;
}

const { values } = parseArgs({
    options: { tabs: { type: "string" }, rounds: { type: "string" }, beside: { type: "string" } },
});
const subjects = [mesh, ...(values.beside ? (await import(resolve(values.beside))).subjects : [])];
for (const count of (values.tabs ?? "5,15").split(",").map(Number)) {
    const results = subjects.map(() => ({ links: [], ways: {} }));
    for (let round = 1; round <= Number(values.rounds ?? 3); round++) {
        for (const [index, subject] of subjects.entries()) {
            console.error(`${count} tabs, round ${round}, ${subject.name}, at a load of ${loadavg()[0].toFixed(1)}`);
            await measure(subject, count, results[index]);
        }
    }
    for (const [index, { links, ways }] of results.entries()) {
        console.log(`${subjects[index].name}, ${count} tabs`);
        console.log(
            `    first link: ${summary(links)}; ${links.filter(Number.isFinite).length} of ${links.length} linked`,
        );
        for (const [way, { due, delays }] of Object.entries(ways))
            console.log(`    ${way}: ${summary(delays)}; ${delays.length} of ${due} delivered`);
    }
}
process.exit();
