import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { WebSocket } from "./support/browsers.js";
import { temporaryFolder } from "./support/process.js";
import { remoteRTCPeerConnection } from "./support/remote-rtc.js";
import { installLibrary, serve } from "./support/site.js";
import { untilEqual } from "./support/wait.js";

function node(...args) {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
        cwd: installLibrary(),
        encoding: "utf8",
        timeout: 300_000,
    });
    assert.equal(status, 0, stdout + stderr);
    return stdout;
}

export const tests = {
    async "the downloads stay within their budgets"(t) {
        const [{ link }, { requests }] = [await t.hub(), await t.site()];
        for (const [entry, budget] of [
            // 1 % over their measured sizes.
            ["mesh-room/channels", 412_500 * 1.01],
            ["mesh-room", 743_000 * 1.01],
        ]) {
            requests.length = 0;
            await t.tab("chromium", link, { entry });
            const files = [...new Set(requests)].filter((file) => file.includes("/mesh-room/"));
            const size = files.reduce((sum, file) => sum + gzipSync(readFileSync(file), { level: 9 }).length, 0);
            console.log(`        ${entry}: ${size} bytes in ${files.length} files`);
            assert.ok(
                files.some((file) => file.endsWith(".wasm")) && files.some((file) => file.endsWith("/worker.js")),
            );
            assert.ok(size <= budget, `${entry} has ${size} bytes`);
        }
    },

    "the type declarations accept an application, and reject its mistakes"() {
        copyFileSync(new URL("pages/application.ts", import.meta.url), join(installLibrary(), "application.ts"));
        node(
            "/usr/share/nodejs/typescript/bin/tsc",
            "--noEmit",
            "--strict",
            "--skipDefaultLibCheck",
            "--target",
            "ES2022",
            "--lib",
            "ES2022",
            "--module",
            "Node16",
            "application.ts",
        );
    },

    async "a bundle needs no other file, or only the worker's if the page forbids blobs"(t) {
        const [{ link }, folder] = [await t.hub(), installLibrary()];
        writeFileSync(join(folder, "main.js"), 'import { join } from "mesh-room/channels"; window.join = join;');
        for (const [format, policy] of [
            ["iife", ""],
            ["esm", "worker-src 'self'"],
        ]) {
            const options = ["main.js", "--bundle", `--format=${format}`, "--outfile=bundle.js"];
            assert.equal(spawnSync("esbuild", options, { cwd: folder }).status, 0);
            const page = `<meta http-equiv="Content-Security-Policy" content="${policy}">
                <script type="module" src="bundle.js"></script>`;
            const site = await serve(page, (path) =>
                join(folder, path === "/worker.js" ? "node_modules/mesh-room" : "", path),
            );
            t.defer(site.close);
            const tab = await t.page("chromium", site.url);
            await tab.run(async (link) => (await window.join(link)).channel("doc").counter("n").add(), link);
            assert.equal(site.requests.length, policy ? 2 : 1);
        }
    },

    async "Node.js links to a tab, keeps its data in a folder, and exits after leaving"(t) {
        const [{ link }, folder] = [await t.hub(), temporaryFolder()];
        const tab = await t.tab("chromium", link);
        await tab.run(() => window.room.channel("doc").log("log").append("from the tab"));
        writeFileSync(join(installLibrary(), "library.js"), 'export * from "mesh-room";');
        const library = await import(join(installLibrary(), "library.js"));
        await assert.rejects(library.join(link, { folder, WebSocket }), { code: "no-webrtc" });

        const room = await library.join(link, {
            folder,
            WebSocket,
            RTCPeerConnection: await remoteRTCPeerConnection(t),
        });
        t.defer(() => room.leave());
        const log = room.channel("doc").log("log");
        await untilEqual(() => log.value.map(({ value }) => value), ["from the tab"]);
        await log.append("from Node.js");
        await tab.untilEqual(
            () =>
                window.room
                    .channel("doc")
                    .log("log")
                    .value.map(({ author }) => author),
            [tab.id, room.id],
        );
        assert.match(await tab.until(() => window.room.peers[0]?.browser), /^Node.js \d+$/);
        await room.leave();

        const printed = node(
            "--input-type=module",
            "--eval",
            `
            import { join } from "mesh-room";
            import WebSocket from "/usr/share/nodejs/ws/index.js";
            const [, link, folder] = process.argv;
            const room = await join(link, { folder, WebSocket, RTCPeerConnection: class { close() {} } });
            const log = room.channel("doc").log("log");
            await log.ready;
            console.log(room.id, log.value.length);
            await room.leave();`,
            link,
            folder,
        );
        assert.equal(printed, `${room.id} 2\n`);
    },

    async "a page of another origin imports the library from the hub"(t) {
        const { link } = await t.hub();
        for (const browser of ["chromium", "firefox"])
            await t
                .tab(browser, link, { entry: new URL("/library/channels.js", link).href })
                .then((tab) => tab.until(() => window.room.status.hub === "connected"));
    },
};
