// Drives WebKitGTK by WebDriver. Debian builds it without WebRTC, so its pages use that of a Chromium page.
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { createServer } from "node:net";
import { Tab } from "./browsers.js";
import { Child, temporaryFolder } from "./process.js";
import { connectToRTC } from "./remote-rtc.js";
import { until } from "./wait.js";

/** WebDriver runs one command at a time, so a script that waits lets the others run after this many milliseconds. */
const TURN = 100;

class WebKitTab extends Tab {
    browser = "WebKit";
    #lastScript = 0;

    constructor(command, rtcURL) {
        super();
        Object.assign(this, { command, rtcURL });
    }

    navigate(url) {
        return url ? this.command("url", { url }) : this.command("refresh");
    }

    async load(url) {
        await super.load(url);
        await this.run(
            `async (url) => void (window.RTCPeerConnection = await (${connectToRTC})(new WebSocket(url)))`,
            this.rtcURL,
        );
        return this;
    }

    async evaluate(expression) {
        const result = `window.result${++this.#lastScript}`;
        const wait = `${result}.then(arguments[0]); setTimeout(arguments[0], ${TURN}, null);`;
        let reply = await this.command("execute/async", { script: `${result} = ${expression}; ${wait}`, args: [] });
        while (reply === null) reply = await this.command("execute/async", { script: wait, args: [] });
        return reply;
    }

    close() {
        return this.command("window", {}, "DELETE");
    }
}

async function freePort() {
    const probe = createServer().listen(0, "127.0.0.1");
    await once(probe, "listening");
    const { port } = probe.address();
    await once(probe.close(), "close");
    return port;
}

export async function startWebKit() {
    const binary = readdirSync("/usr/lib")
        .flatMap((folder) => ["4.1", "4.0"].map((version) => `/usr/lib/${folder}/webkit2gtk-${version}/MiniBrowser`))
        .find(existsSync);
    if (!binary) throw new Error("WebKitGTK is missing; run scripts/checks/install tabs");
    // Only the abstract socket remains, which belongs to the tests' network namespace.
    const screen = new Child("Xvfb", ["-displayfd", "1", "-nolisten", "tcp", "-nolisten", "unix"]);
    const env = {
        PATH: process.env.PATH,
        HOME: temporaryFolder(),
        DISPLAY: `:${await screen.prints(/^(\d+)\n/m)}`,
        WEBKIT_DISABLE_COMPOSITING_MODE: "1",
        NO_AT_BRIDGE: "1",
    };
    const port = await freePort();
    new Child("WebKitWebDriver", [`--port=${port}`], { env });
    await until(() => fetch(`http://127.0.0.1:${port}/status`).catch(() => false), "WebKitWebDriver listens");

    async function call(path, body = {}, method = "POST") {
        const request = { method, body: method === "POST" ? JSON.stringify(body) : undefined };
        const response = await fetch(`http://127.0.0.1:${port}/session${path}`, request);
        const { value } = await response.json();
        if (!response.ok) throw new Error(`WebDriver ${path}: ${value.error}: ${value.message}`);
        return value;
    }

    const alwaysMatch = { "webkitgtk:browserOptions": { binary, args: ["--automation"] } };
    const { sessionId } = await call("", { capabilities: { alwaysMatch } });
    let current = await call(`/${sessionId}/window`, {}, "GET");
    let queue = Promise.resolve();
    const commandsOf = (handle) => (path, body, method) => {
        const result = queue.then(async () => {
            if (current !== handle) await call(`/${sessionId}/window`, { handle });
            current = handle;
            return call(`/${sessionId}/${path}`, body, method);
        });
        queue = result.catch(() => {});
        return result;
    };
    // The first window stays open, because the session ends with the last one.
    const inFirstWindow = commandsOf(current);
    return {
        async open(url, rtcURL) {
            const { handle } = await inFirstWindow("window/new", { type: "window" });
            return new WebKitTab(commandsOf(handle), rtcURL).load(url);
        },
    };
}
