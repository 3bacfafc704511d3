import { MeshError, messageOf } from "./errors.js";
import { checkOptions, startSession } from "./session.js";
import { RELEASED } from "./store.js";

/** The key in `sessionStorage` under which a page leaves its slots to the next page of its tab. */
const SLOTS_KEY = "mesh.slots";

/**
 * @template Room
 * @param {string | URL} link
 * @param {import("./session.js").JoinOptions} options
 * @param {{ wasm: URL, hasMedia: boolean }} build
 * @param {(session: import("./session.js").Session) => Room} makeRoom
 */
export async function joinInBrowser(link, options, { wasm, hasMedia }, makeRoom) {
    if (!globalThis.isSecureContext) {
        throw new MeshError(
            "insecure-context",
            `${globalThis.origin} is not a secure context, so the browser withholds WebCrypto; ` +
                "open the page over HTTPS or on localhost",
        );
    }
    checkOptions(link, options);
    const platform = {
        port: startWorker(),
        module: compile(options.wasm ?? wasm),
        formerSlots: editSlots((slots) => slots),
        hasMedia,
    };
    return startSession(link, options, platform, (session) => {
        followPage(session);
        return makeRoom(session);
    });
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
    const worker = createWorker();
    return {
        start(receive) {
            worker.onmessage = ({ data }) => receive(data);
            worker.onerror = ({ message = "worker.js is missing, or the page's security policy forbids it" }) =>
                receive([["stopped", { code: "load-failed", message: `the worker failed: ${message}` }]]);
        },
        post: (items) => worker.postMessage(items),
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

function createWorker() {
    try {
        if (new URL(import.meta.url).origin === origin || !import.meta.url.startsWith("http")) {
            // Bundlers recognise exactly this expression.
            return new Worker(new URL("./worker.js", import.meta.url), { type: "module" });
        }
        // A worker's own script must have the page's origin, but what it imports need not.
        const script = `import ${JSON.stringify(import.meta.url.replace(/[^/]*$/, "worker.js"))};`;
        return new Worker(URL.createObjectURL(new Blob([script], { type: "text/javascript" })), { type: "module" });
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
    // The slot is noted only while this page does not hold it, because a duplicated tab gets a copy of `sessionStorage`.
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
