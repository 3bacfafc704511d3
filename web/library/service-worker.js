// Lets a page start offline; `cachePage` of `mesh-room/offline` registers it. It asks the network first, so a page that
// is online is never stale. The block keeps its names from a worker that loads it with `importScripts`.
{
    const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));
    const CACHE = `mesh ${worker.registration.scope}`;
    /** The requests whose answers are stored, beside `.wasm` files and those that a page names. */
    const DESTINATIONS = ["document", "iframe", "script", "worker", "style", "font", "image", "manifest"];
    /** How many milliseconds a stored page waits for a network that does not answer; a guess. */
    const TIMEOUT = 4000;
    /** Whether the last page came from the cache. Its files then do too, so that they are of the same version. */
    let prefersCache = false;

    /** @param {string} url Its fragment may be a room's secret, which must not be stored. */
    const keyOf = (url) => url.split("#")[0];

    /** @type {(url: string, ignoreSearch?: boolean) => Promise<Response | undefined>} */
    const find = (url, ignoreSearch = false) =>
        caches.match(keyOf(url), { cacheName: CACHE, ignoreVary: true, ignoreSearch }).catch(() => undefined);

    /** @type {(url: string, response: Response) => Promise<void>} */
    const store = async (url, response) => {
        if (!response.ok && response.type !== "opaque") throw new Error(`HTTP status ${response.status}`);
        await (await caches.open(CACHE)).put(keyOf(url), response);
    };

    /** @param {string} url */
    const download = async (url) => {
        try {
            await store(url, await fetch(keyOf(url)).catch(() => fetch(keyOf(url), { mode: "no-cors" })));
        } catch (error) {
            throw new Error(`${keyOf(url)}: ${error instanceof Error ? error.message : error}`);
        }
    };

    /** @param {FetchEvent} event */
    const respond = async (event) => {
        const { url, mode, destination } = event.request;
        const isPage = mode === "navigate";
        const stored = await find(url);
        const isStatic = DESTINATIONS.includes(destination) || new URL(url).pathname.endsWith(".wasm");
        if (!stored && !isStatic) return fetch(event.request);
        if (stored && prefersCache && !isPage) return stored;

        const answers = [fetch(event.request)];
        if (stored && isPage) answers.push(new Promise((resolve) => setTimeout(resolve, TIMEOUT, Response.error())));
        const response = await Promise.race(answers).catch(() => Response.error());
        // A proxy answers with 5xx for a server that is down.
        const hasFailed = response.type === "error" || response.status >= 500;
        if (isPage) prefersCache = hasFailed;
        if (hasFailed) return stored ?? (await find(url, isPage)) ?? response;
        // The page works without a copy, for example if the storage is full.
        event.waitUntil(store(url, response.clone()).catch(() => {}));
        return response;
    };

    /** @param {{ required: string[], loaded: string[] }} request */
    const storeAll = async ({ required, loaded }) => {
        await worker.clients.claim();
        // Not every browser tells a page that it has loaded the library's worker.
        const cores = loaded.filter((url) => /\/(room|channels)\.wasm$/.test(url));
        const optional = new Set([...loaded, ...cores.map((url) => new URL("worker.js", url).href)]);
        const ensure = async (/** @type {string} */ url) => (await find(url)) ?? download(url);
        // A file that the page has tried to load need not exist.
        await Promise.all([...required.map(ensure), Promise.allSettled([...optional].map(ensure))]);
    };

    worker.addEventListener("install", () => worker.skipWaiting());
    worker.addEventListener("fetch", (event) => {
        const { method, url, headers } = event.request;
        if (method === "GET" && url.startsWith("http") && !headers.has("range")) event.respondWith(respond(event));
    });
    worker.addEventListener("message", (event) => {
        if (event.data?.type !== "mesh.cache") return;
        const [port] = event.ports;
        port?.postMessage({ state: "storing" });
        event.waitUntil(
            storeAll(event.data).then(
                () => port?.postMessage({ state: "stored" }),
                (error) => port?.postMessage({ state: "failed", cause: error.message }),
            ),
        );
    });
}
