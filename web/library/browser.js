import { embedded } from "./embedded.js";
import { checkedOptions, MeshError, messageOf } from "./errors.js";
import { checkOptions, eraseSession, startSession } from "./session.js";
import { RELEASED } from "./store.js";

/** The key in `sessionStorage` under which a page leaves its slots to the next page of its tab. */
const SLOTS_KEY = "mesh.slots";

/**
 * @template Room
 * @param {string | URL} link
 * @param {import("./session.js").JoinOptions} options
 * @param {{ wasm: () => URL, hasMedia: boolean }} build
 * @param {(session: import("./session.js").Session) => Room} makeRoom
 */
export async function joinInBrowser(link, options, { wasm, hasMedia }, makeRoom) {
    checkContext();
    checkOptions(link, options);
    if (options.persist !== false) requestPersistence().catch(() => {});
    const platform = {
        port: startWorker(),
        module: loadCore(options.wasm, wasm),
        formerSlots: editSlots((slots) => slots),
        hasMedia,
    };
    return startSession(link, options, platform, (session) => {
        followPage(session);
        return makeRoom(session);
    });
}

/**
 * @param {string | URL} link
 * @param {Pick<import("./session.js").JoinOptions, "wasm">} options
 * @param {() => URL} wasm
 */
export async function eraseInBrowser(link, options, wasm) {
    checkContext();
    checkedOptions(options, "erase", ["wasm"]);
    await eraseSession(link, () => ({ port: startWorker(), module: loadCore(options.wasm, wasm) }));
}

/**
 * Asks the browser not to evict this site's data when space is short, and returns whether it agrees. `join` asks
 * too, but does not tell the answer.
 * @returns {Promise<boolean>}
 */
export async function requestPersistence() {
    return (await globalThis.navigator?.storage?.persist?.()) ?? false;
}

function checkContext() {
    if (globalThis.isSecureContext) return;
    throw new MeshError(
        "insecure-context",
        `${globalThis.origin} is not a secure context, so the browser withholds WebCrypto; ` +
            "open the page over HTTPS or on localhost",
    );
}

/**
 * @param {string | URL | undefined} chosen
 * @param {() => URL} beside
 */
async function loadCore(chosen, beside) {
    if (chosen !== undefined || !embedded) return compile(chosen ?? beside());
    try {
        const text = atob(embedded.core);
        const packed = new Uint8Array(text.length).map((_, index) => text.charCodeAt(index));
        const unpacking = new /** @type {any} */ (globalThis).DecompressionStream("gzip");
        const stream = new Response(packed).body?.pipeThrough(unpacking);
        return await WebAssembly.compile(await new Response(stream).arrayBuffer());
    } catch (error) {
        throw new MeshError("load-failed", `cannot load the core: ${messageOf(error)}`);
    }
}

/** @param {string | URL} url */
async function compile(url) {
    try {
        const response = await fetch(url);
        if (!response.ok) throw new Error(`HTTP status ${response.status}`);
        if (response.headers.get("content-type") === "application/wasm")
            return await WebAssembly.compileStreaming(response);
        return await WebAssembly.compile(await response.arrayBuffer());
    } catch (error) {
        throw new MeshError("load-failed", `cannot load ${url}: ${messageOf(error)}`);
    }
}

/** @returns {import("./host-client.js").Port} */
function startWorker() {
    let worker = embedded ? workerOf(embedded.worker) : createWorker();
    /**
     * What was posted to an embedded worker that has not answered yet. A page's policy may allow only the file.
     * @type {import("./core.js").Item[][] | undefined}
     */
    let unanswered = embedded && [];
    return {
        start(receive) {
            worker.onmessage = ({ data }) => ((unanswered = undefined), receive(data));
            worker.onerror = ({ message = "worker.js is missing, or the page's security policy forbids it" }) => {
                try {
                    if (!unanswered) throw new Error(message);
                    worker = createWorker();
                    for (const items of unanswered) worker.postMessage(items);
                    unanswered = undefined;
                    this.start(receive);
                } catch (error) {
                    receive([["stopped", { code: "load-failed", message: `the worker failed: ${messageOf(error)}` }]]);
                }
            };
        },
        post: (items) => (unanswered?.push(items), worker.postMessage(items)),
        transfer(items, objects) {
            try {
                worker.postMessage(items, objects);
                return true;
            } catch {
                return false;
            }
        },
        close: () => worker.terminate(),
    };
}

/**
 * Starts a classic worker, because Chromium refuses a module to a page that is a local file.
 * @param {string} script
 */
function workerOf(script) {
    return new Worker(URL.createObjectURL(new Blob([script], { type: "text/javascript" })));
}

function createWorker() {
    try {
        if (new URL(import.meta.url).origin === origin || !import.meta.url.startsWith("http")) {
            // Bundlers recognise exactly this expression.
            return new Worker(new URL("./worker.js", import.meta.url), { type: "module" });
        }
        // A worker's own script must have the page's origin, but what it imports need not.
        const url = JSON.stringify(import.meta.url.replace(/[^/]*$/, "worker.js"));
        return workerOf(
            "const early = []; onmessage = (event) => early.push(event);" +
                `import(${url}).then(() => early.forEach(onmessage), (error) => reportError(error));`,
        );
    } catch (error) {
        throw new MeshError("load-failed", `cannot start the worker: ${messageOf(error)}`);
    }
}

/**
 * Tells the node when the network returns and when the page goes away.
 * @param {import("./session.js").Session} session
 */
function followPage({ host, connections }) {
    const following = new AbortController();
    const { signal } = following;
    /** @type {string | undefined} */
    let slot;
    // The slot is noted only while this page does not hold it, because a duplicated tab copies `sessionStorage`.
    const resume = () => {
        const room = slot?.replace(/\d+$/, "");
        if (room) editSlots((slots) => slots.filter((other) => !other.startsWith(room)));
    };
    host.handle("slot", (taken) => {
        slot = taken;
        resume();
    });
    host.handle("stopped", () => {
        following.abort();
        editSlots((slots) => (slot ? [...slots, `${slot}${RELEASED}`] : slots));
    });
    addEventListener("online", () => host.post(["retry"]), { signal });
    addEventListener("pageshow", resume, { signal });
    addEventListener(
        "pagehide",
        (event) => {
            editSlots((slots) => (slot ? [...slots, slot] : slots));
            if (!(/** @type {PageTransitionEvent} */ (event).persisted)) host.post(["stop"]);
            connections.abort("the page was closed");
        },
        { signal },
    );
}

/**
 * @param {(slots: string[]) => string[]} edit
 * @returns {string[]}
 */
function editSlots(edit) {
    try {
        const slots = edit(sessionStorage.getItem(SLOTS_KEY)?.split(" ") ?? []);
        if (slots.length > 0) sessionStorage.setItem(SLOTS_KEY, slots.join(" "));
        else sessionStorage.removeItem(SLOTS_KEY);
        return slots;
    } catch {
        // Without `sessionStorage`, a reloaded tab takes the first free slot.
        return [];
    }
}
