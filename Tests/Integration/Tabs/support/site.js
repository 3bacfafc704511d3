// An application's folder, into which npm has installed the library, and a web server for it.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { temporaryFolder } from "./process.js";

const TYPES = { ".js": "text/javascript", ".wasm": "application/wasm" };

const usedPorts = new Set();

/** The system may offer a port again, whose origin would still have an earlier test's data in the browsers. */
async function listenOnNewPort(server) {
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address();
    if (!usedPorts.has(port)) return void usedPorts.add(port);
    await once(server.close(), "close");
    await listenOnNewPort(server);
}

/** Serves the files that `locate` finds for a path, and `page` for `/`. `requests` lists the files. */
export async function serve(page, locate) {
    const requests = [];
    const server = createServer((request, response) => {
        const { pathname } = new URL(request.url, "http://localhost");
        if (pathname === "/") return response.setHeader("content-type", "text/html; charset=utf-8").end(page);
        const file = locate(pathname);
        readFile(file, (error, content) => {
            if (error) return response.writeHead(404).end();
            requests.push(file);
            response.setHeader("content-type", TYPES[extname(file)] ?? "text/plain").end(content);
        });
    });
    await listenOnNewPort(server);
    return {
        url: `http://localhost:${server.address().port}/`,
        requests,
        close: () => server.close().closeAllConnections(),
    };
}

let application;

/** Returns the folder. */
export function installLibrary() {
    if (application) return application;
    application = temporaryFolder();
    writeFileSync(join(application, "package.json"), '{ "type": "module" }');
    execFileSync(
        "npm",
        ["install", "--offline", "--no-audit", "--no-fund", "--cache", temporaryFolder(), process.env.MESH_TARBALL],
        { cwd: application, stdio: "pipe" },
    );
    return application;
}

const PAGE = `<!doctype html>
<script type="importmap">{ "imports": {
    "mesh-room": "/mesh-room/index.js", "mesh-room/channels": "/mesh-room/channels.js",
    "mesh-room/react": "/mesh-room/react.js", "react": "/pages/react.js" } }</script>
<script src="/pages/helpers.js"></script>
<body>`;

/** Each site is another origin, with its own storage. */
export function serveApplication() {
    const modules = join(installLibrary(), "node_modules");
    return serve(PAGE, (path) => {
        if (path.startsWith("/pages/")) return new URL(`..${path}`, import.meta.url).pathname;
        if (path.startsWith("/rooms/")) return new URL(`../../Rooms/${path.slice(7)}`, import.meta.url).pathname;
        return join(path.startsWith("/mesh-room/") ? modules : "/usr/share/nodejs", path);
    });
}
