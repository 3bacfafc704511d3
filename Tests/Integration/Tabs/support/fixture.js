// What a test starts: hubs, tabs and native nodes. All of it ends with the test, except the browsers.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startChromium, startFirefox } from "./browsers.js";
import { Child } from "./process.js";
import { serveRTC } from "./remote-rtc.js";
import { serveApplication } from "./site.js";
import { startWebKit } from "./webkit.js";

const STARTERS = {
    // The name stands for a page that is neither on localhost nor encrypted.
    chromium: () => startChromium("--host-resolver-rules=MAP insecure.test 127.0.0.1"),
    firefox: startFirefox,
    webkit: startWebKit,
};
const browsers = {};

export function program(name) {
    return resolve(join(process.env.MESH_BUILD ?? ".build/release", name));
}

export async function startHub(port = 0, ...options) {
    const hub = new Child(program("mesh-hub"), ["--listen", `127.0.0.1:${port}`, ...options]);
    hub.link = await hub.prints(/(http:\S+#\S+)\n/);
    hub.port = new URL(hub.link).port;
    return hub;
}

export class Fixture {
    #tabs = new Set();
    #cleanups = [];
    #site;
    #rtcURL;
    /** Whether WebKit opens the pages that the test asks of Chromium. */
    prefersWebKit = false;

    defer(cleanup) {
        this.#cleanups.unshift(cleanup);
    }

    async hub(port, ...options) {
        const hub = await startHub(port, ...options);
        this.defer(() => hub.kill());
        return hub;
    }

    /** Drops all packets between peers, and returns a function that lets them pass again. Pages still load. */
    cutNetwork() {
        assert.ok(process.env.MESH_ISOLATED, "only the namespace of Tests/Integration/Tabs/isolated may be changed");
        const rule = (action) => execFileSync("ip", ["rule", action, "pref", "5", "to", "10.46.0.2", "blackhole"]);
        let isCut = true;
        const restore = () => isCut && (rule("delete"), (isCut = false));
        rule("add");
        this.defer(restore);
        return restore;
    }

    site() {
        return (this.#site ??= serveApplication());
    }

    /** Where those without WebRTC get it; see remote-rtc.js. */
    rtcURL() {
        return (this.#rtcURL ??= this.#open("chromium").then((page) => serveRTC(this, page)));
    }

    /** Opens a page in "chromium", "firefox" or "webkit". */
    page(browser, url) {
        return this.#open(this.prefersWebKit && browser === "chromium" ? "webkit" : browser, url);
    }

    async #open(name, url) {
        const browser = await (browsers[name] ??= STARTERS[name]());
        const tab = await browser.open(url ?? (await this.site()).url, name === "webkit" && (await this.rtcURL()));
        this.#tabs.add(tab);
        return tab;
    }

    /** Opens a page that has joined as `window.room`. With another `host`, it shares no storage with the others. */
    async tab(browser, link, { host = "localhost", ...options } = {}) {
        const tab = await this.page(browser, (await this.site()).url.replace("localhost", host));
        tab.enter = async () => (tab.id = await tab.run((...args) => window.enter(...args), link, options));
        await tab.enter();
        return tab;
    }

    /** Opens tabs in the given browsers, and waits until each has a link to all others. */
    async linkedTabs(names, link, options = {}) {
        const tabs = [];
        for (const browser of names)
            tabs.push(await this.tab(browser, link, { name: `tab ${tabs.length}`, ...options }));
        for (const tab of tabs) await tab.until((count) => window.room.status.links >= count, tabs.length - 1);
        return tabs;
    }

    async closeTab(tab) {
        this.#tabs.delete(tab);
        await tab.close();
    }

    async checkPages() {
        for (const tab of this.#tabs)
            assert.deepEqual(await tab.run(() => window.uncaught ?? []), [], `errors in ${tab.browser}`);
    }

    /** The state of the tabs, for the report of a failure. */
    async describe() {
        const lines = await Promise.all(
            [...this.#tabs].map(async (tab) => {
                const state = tab.run(() => {
                    const { room, events, uncaught } = window;
                    const peers = room?.peers.map(({ id, link, problem }) => [id, link, problem?.message]);
                    return { id: room?.id, status: room?.status, peers, errors: events?.error.slice(-5), uncaught };
                });
                const answer = await Promise.race([state.catch(String), sleep(5000, "no answer")]);
                return `        ${tab.browser}: ${JSON.stringify(answer)}`;
            }),
        );
        return lines.join("\n");
    }

    async close() {
        await Promise.allSettled([...this.#tabs].map((tab) => tab.close()));
        for (const cleanup of this.#cleanups) await cleanup();
        (await this.#site)?.close();
    }
}
