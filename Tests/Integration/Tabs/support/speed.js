import { loadavg } from "node:os";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { startChromium } from "./browsers.js";
import { startHub } from "./fixture.js";
import { serveApplication } from "./site.js";

const MESSAGES = 30;
/** Milliseconds between two messages, between two joins, until a tab counts as unlinked, and of a quiet room. */
const [INTERVAL, PAUSE, PATIENCE, QUIET] = [70, 200, 3000, 1000];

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
        const linked = Promise.withResolvers();
        window.linked = linked.promise;
        window.senders = await ({ ${subject.join} }).join(${JSON.stringify(address)}, (count) => {
            linked.resolve(now() - start);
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

/** Runs in a page. The pages send by their own timers, so that the driver is idle while messages travel. */
function sendInPage(way, times) {
    for (const time of times) {
        setTimeout(() => {
            const value = `${window.now()} ${way} ${time}`;
            (window.sent ??= new Set()).add(value);
            window.senders[way](value);
        }, time - Date.now());
    }
}

async function measure(subject, count, result) {
    // Throttling would penalise a library that has its timers on the page.
    const browser = await startChromium("--disable-background-timer-throttling", "--disable-renderer-backgrounding");
    const { page, address, close } = await subject.start();
    const tabs = await Promise.all(Array.from({ length: count }, () => browser.open(page)));
    const all = (script, ...args) => Promise.all(tabs.map((tab) => tab.run(script, ...args)));
    let [since, ways] = [new Map(), undefined];
    /** Adds the browser's processor time since the last call to a phase, by the names of its threads. */
    const charge = (phase, divisor) => {
        const now = browser.threads();
        const sums = (result.processor[phase] ??= {});
        for (const [id, { name, time }] of now)
            sums[name] = (sums[name] ?? 0) + (time - (since.get(id)?.time ?? 0)) / divisor / result.rounds;
        since = now;
    };
    await sleep(QUIET);
    since = browser.threads();
    for (const [index, tab] of tabs.entries()) {
        ways = await tab.run(joinInPage(subject, address));
        if (index > 0) result.links.push(await Promise.race([tab.run(() => window.linked), sleep(PATIENCE, Infinity)]));
        process.stderr.write(`${index + 1} `);
        await sleep(PAUSE);
    }
    const links = await settle(
        () => all(() => window.links ?? 0),
        () => false,
        QUIET,
    );
    result.linkCounts.push(links.reduce((sum, count) => sum + count) / 2);
    charge("for each tab that joins", count);
    await sleep(QUIET);
    charge("for each idle second", QUIET / 1000);
    for (const way of ways) {
        process.stderr.write(`${way} `);
        const start = Date.now() + PAUSE;
        const times = Array.from({ length: MESSAGES }, (_, number) => start + number * INTERVAL);
        const ownTimes = (index) => times.filter((_, number) => number % count === index);
        await Promise.all(tabs.map((tab, index) => tab.run(sendInPage, way, ownTimes(index))));
        await sleep(times.at(-1) + PAUSE - Date.now());
        const due = MESSAGES * (count - 1);
        const delays = await settle(
            async () => (await all((way) => window.delays[way] ?? [], way)).flat(),
            ({ length }) => length === due,
            PATIENCE,
        );
        charge(`for each ${way}`, MESSAGES);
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

function report({ links, linkCounts, ways, processor }, listsThreads) {
    const prompt = links.filter((time) => time <= PATIENCE);
    const linked = `${prompt.length} of ${links.length} within ${PATIENCE / 1000} s`;
    console.log(`    first link: ${summary(links)}; ${linked}; links in the end: ${linkCounts.join(", ")}`);
    for (const [way, { due, delays }] of Object.entries(ways))
        console.log(`    ${way}: ${summary(delays)}; ${delays.length} of ${due} delivered`);
    for (const [phase, sums] of Object.entries(processor)) {
        const threads = Object.entries(sums).sort(([, first], [, second]) => second - first);
        const total = threads.reduce((sum, [, time]) => sum + time, 0);
        const busiest = threads.slice(0, 8).map(([name, time]) => `${name} ${time.toFixed(1)}`);
        console.log(
            `    processor time ${phase}: ${total.toFixed(1)} ms${listsThreads ? `; ${busiest.join(", ")}` : ""}`,
        );
    }
}

const text = { type: "string" };
const { values } = parseArgs({ options: { tabs: text, rounds: text, beside: text, threads: { type: "boolean" } } });
const subjects = [mesh, ...(values.beside ? (await import(resolve(values.beside))).subjects : [])];
for (const count of (values.tabs ?? "5,15").split(",").map(Number)) {
    const rounds = Number(values.rounds ?? Math.ceil(15 / count));
    const results = subjects.map(() => ({ rounds, links: [], linkCounts: [], ways: {}, processor: {} }));
    for (let round = 1; round <= rounds; round++) {
        for (const [index, subject] of subjects.entries()) {
            console.error(`${count} tabs, round ${round}, ${subject.name}, at a load of ${loadavg()[0].toFixed(1)}`);
            await measure(subject, count, results[index]);
        }
    }
    for (const [index, result] of results.entries()) {
        console.log(`${subjects[index].name}, ${count} tabs`);
        report(result, values.threads);
    }
}
process.exit();
