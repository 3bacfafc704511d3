// Drives Chromium by the DevTools protocol and Firefox by WebDriver BiDi. Unlike chromedriver, this leaves the
// throttling of hidden tabs on.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { Child, temporaryFolder } from "./process.js";
import { until, untilEqual } from "./wait.js";

export const WebSocket = createRequire(import.meta.url)("/usr/share/nodejs/ws");

/** Commands and their replies, which both protocols frame alike. */
class Connection {
    #calls = new Map();
    #lastId = 0;

    static async open(url) {
        const socket = new WebSocket(url);
        await once(socket, "open");
        return new Connection(socket);
    }

    constructor(socket) {
        this.socket = socket;
        socket.on("message", (text) => {
            const { id, error, message, result } = JSON.parse(text);
            const call = this.#calls.get(id);
            this.#calls.delete(id);
            if (error) call?.reject(new Error(`${call.method}: ${error.message ?? `${error} ${message}`}`));
            else call?.resolve(result);
        });
        socket.on("error", () => {});
        socket.on("close", () => this.#calls.forEach((call) => call.reject(new Error("the browser has ended"))));
    }

    call(method, params = {}, sessionId = undefined) {
        const id = ++this.#lastId;
        this.socket.send(JSON.stringify({ id, method, params, sessionId }));
        return new Promise((resolve, reject) => this.#calls.set(id, { method, resolve, reject }));
    }
}

export class Tab {
    /** Runs a function in the page. Its arguments and its result travel as JSON; what it throws is thrown here. */
    async run(script, ...args) {
        const reply = JSON.parse(
            await this.evaluate(`(async () => (${script})(...${JSON.stringify(args)}))().then(
            (value) => JSON.stringify({ value }),
            (error) => JSON.stringify({ error: { message: error.message + "\\n" + error.stack, code: error.code } }))`),
        );
        if (reply.error)
            throw Object.assign(new Error(`in ${this.browser}: ${reply.error.message}`), { code: reply.error.code });
        return reply.value;
    }

    until(script, ...args) {
        return until(() => this.run(script, ...args), `in ${this.browser}, ${script}`);
    }

    untilEqual(script, expected, ...args) {
        return untilEqual(() => this.run(script, ...args), expected, `in ${this.browser}, ${script}`);
    }

    /** Loads a page, or the same one again, and waits until its scripts have run. */
    async load(url) {
        await this.run(() => void (window.isStale = true));
        await this.navigate(url);
        await until(
            () => this.run(() => !window.isStale && document.readyState === "complete").catch(() => false),
            url,
        );
        return this;
    }
}

class ChromiumTab extends Tab {
    browser = "Chromium";

    constructor(connection, targetId, sessionId) {
        super();
        Object.assign(this, { connection, targetId, sessionId });
    }

    call(method, params) {
        return this.connection.call(method, params, this.sessionId);
    }

    navigate(url) {
        return url ? this.call("Page.navigate", { url }) : this.call("Page.reload");
    }

    async evaluate(expression) {
        const { result, exceptionDetails } = await this.call("Runtime.evaluate", { expression, awaitPromise: true });
        if (exceptionDetails) throw new Error(result.description);
        return result.value;
    }

    show() {
        return this.call("Page.bringToFront");
    }

    close() {
        return this.connection.call("Target.closeTarget", { targetId: this.targetId });
    }
}

class FirefoxTab extends Tab {
    browser = "Firefox";

    constructor(connection, context) {
        super();
        Object.assign(this, { connection, context });
    }

    call(method, params) {
        return this.connection.call(`browsingContext.${method}`, { context: this.context, ...params });
    }

    navigate(url) {
        return this.call(url ? "navigate" : "reload", { url, wait: "complete" });
    }

    async evaluate(expression) {
        const target = { context: this.context };
        const reply = await this.connection.call("script.evaluate", { expression, target, awaitPromise: true });
        if (reply.type === "exception") throw new Error(reply.exceptionDetails.text);
        return reply.result.value;
    }

    show() {
        return this.call("activate");
    }

    close() {
        return this.call("close");
    }
}

export async function startChromium(...flags) {
    const child = new Child(process.env.CHROMIUM ?? "chromium", [
        "--headless=new",
        "--no-sandbox",
        "--disable-gpu",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-extensions",
        "--disable-dev-shm-usage",
        "--no-proxy-server",
        "--remote-debugging-port=0",
        "--use-fake-device-for-media-stream",
        "--use-fake-ui-for-media-stream",
        "--autoplay-policy=no-user-gesture-required",
        `--user-data-dir=${temporaryFolder()}`,
        ...flags,
        "about:blank",
    ]);
    const connection = await Connection.open(await child.prints(/DevTools listening on (\S+)\n/));
    return {
        async open(url) {
            const { targetId } = await connection.call("Target.createTarget", { url: "about:blank" });
            const { sessionId } = await connection.call("Target.attachToTarget", { targetId, flatten: true });
            return new ChromiumTab(connection, targetId, sessionId).load(url);
        },
        threads: () => child.threads(),
        close: () => child.kill(),
    };
}

export async function startFirefox() {
    const profile = temporaryFolder();
    const preferences = {
        "media.navigator.streams.fake": true,
        "media.navigator.permission.disabled": true,
        "media.autoplay.default": 0,
        "network.proxy.type": 0,
        "dom.ipc.processPrelaunch.enabled": false,
    };
    writeFileSync(
        join(profile, "user.js"),
        Object.entries(preferences)
            .map(([name, value]) => `user_pref("${name}", ${value});\n`)
            .join(""),
    );
    const child = new Child(
        process.env.FIREFOX ?? "firefox-esr",
        ["--headless", "--no-remote", "--remote-debugging-port", "0", "--profile", profile],
        { env: { ...process.env, HOME: profile } },
    );
    const connection = await Connection.open(`${await child.prints(/BiDi listening on (\S+)\n/)}/session`);
    await connection.call("session.new", { capabilities: {} });
    return {
        async open(url) {
            const { context } = await connection.call("browsingContext.create", { type: "tab" });
            return new FirefoxTab(connection, context).load(url);
        },
        close: () => child.kill(),
    };
}
