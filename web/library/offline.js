// The entry `mesh-room/offline`: the page's side of service-worker.js.
import { checkArgument, checkedOptions, MeshError, messageOf } from "./errors.js";

/** How many milliseconds a service worker has to start and to answer at all; a guess. */
const ANSWER_TIMEOUT = 30_000;

/**
 * Registers the service worker that lets this page start offline. It resolves once the page and the files that it has
 * loaded are stored. Later files are stored as they load, so call it before `join`.
 * @param {string | URL} script A copy of `service-worker.js`, in the page's folder or above.
 * @param {{ files?: (string | URL)[] }} options `files` are stored too, such as data or code that loads on demand.
 */
export async function cachePage(script, options = {}) {
    const files = checkedOptions(options, "cachePage", ["files"]).files ?? [];
    checkArgument(
        Array.isArray(files) && [script, ...files].every((url) => typeof url === "string" || url instanceof URL),
        "cachePage() takes the URL of the service worker, and optionally { files } with further URLs",
    );
    if (!globalThis.navigator?.serviceWorker || !location.protocol.startsWith("http"))
        throw new MeshError("unsupported", "a service worker needs a page from HTTPS or localhost");
    const resolve = (/** @type {string | URL} */ url) => new URL(url, document.baseURI).href;
    try {
        const worker = await activate(resolve(script));
        const required = [location.href, ...files.map(resolve)];
        // This finds the files that were on their way when the worker took control.
        new PerformanceObserver((list) => {
            const loaded = staticFiles(list.getEntries());
            if (loaded.length > 0) worker.postMessage({ type: "mesh.cache", required: [], loaded });
        }).observe({ type: "resource" });
        await ask(worker, { required, loaded: staticFiles(performance.getEntriesByType("resource")) });
    } catch (error) {
        throw new MeshError("load-failed", `cannot store the page for offline use: ${messageOf(error)}`);
    }
}

/** @param {string} script */
async function activate(script) {
    const { controller } = navigator.serviceWorker;
    // Registering may need the network. The browser looks for a new version by itself.
    if (controller?.scriptURL === script) return controller;
    const folder = new URL(".", script).href;
    if (!location.href.startsWith(folder)) throw new Error(`${script} can serve only the pages under ${folder}`);
    const { installing, waiting, active } = await navigator.serviceWorker.register(script);
    const worker = installing ?? waiting ?? active;
    while (worker?.state !== "activated") {
        if (!worker || worker.state === "redundant") throw new Error(`${script} has failed to install`);
        await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));
    }
    return worker;
}

/**
 * Returns the URLs of code, styles, fonts and images that have bypassed the worker. Other requests may have effects.
 * @param {PerformanceEntry[]} entries
 */
function staticFiles(entries) {
    return /** @type {PerformanceResourceTiming[]} */ (entries)
        .filter(({ name, workerStart }) => name.startsWith("http") && !workerStart)
        .filter(
            ({ name, initiatorType }) =>
                ["script", "link", "css", "img"].includes(initiatorType) ||
                /\.(m?js|wasm)$/.test(new URL(name).pathname),
        )
        .map(({ name }) => name);
}

/**
 * @param {ServiceWorker} worker
 * @param {{ required: string[], loaded: string[] }} request
 * @returns {Promise<void>}
 */
function ask(worker, request) {
    return new Promise((resolve, reject) => {
        const silence = new Error(`${worker.scriptURL} does not answer; it must contain service-worker.js`);
        const timer = setTimeout(reject, ANSWER_TIMEOUT, silence);
        const { port1, port2 } = new MessageChannel();
        port1.onmessage = ({ data }) => {
            clearTimeout(timer);
            if (data.state === "stored") resolve();
            if (data.state === "failed") reject(new Error(data.cause));
        };
        worker.postMessage({ type: "mesh.cache", ...request }, [port2]);
    });
}
