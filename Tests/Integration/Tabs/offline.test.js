// Pages that start without their server.
import assert from "node:assert/strict";
import { copyFileSync, cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryFolder } from "./support/process.js";
import { installLibrary, serve } from "./support/site.js";

const packaged = (name) => join(installLibrary(), "node_modules/mesh-room", name);

async function countVisit(link) {
    const visits = (await window.Mesh.join(link)).channel("doc").counter("visits");
    await visits.add();
    return visits.value;
}

async function startOffline(t, browser) {
    const [hub, folder] = [await t.hub(), temporaryFolder()];
    cpSync(packaged(""), join(folder, "library"), { recursive: true });
    copyFileSync(packaged("service-worker.js"), join(folder, "sw.js"));
    for (const name of ["named", "private"]) writeFileSync(join(folder, name), name);
    const deploy = (version) =>
        writeFileSync(
            join(folder, "main.js"),
            `import { join } from "./library/channels.js";
            import { cachePage } from "./library/offline.js";
            window.Mesh = { join, cachePage, version: ${version} };`,
        );
    const cache = (...args) => window.Mesh.cachePage(...args);
    const get = async (name) => (await fetch(name)).text();

    // The first visit is the only one in the first round, and its room is joined before the worker exists.
    for (const versions of [[1], [1, 2]]) {
        const site = await serve('<script type="module" src="main.js"></script>', (path) => join(folder, path));
        t.defer(site.close);
        let tab;
        for (const version of versions) {
            deploy(version);
            tab = await (tab?.load() ?? t.page(browser, site.url + new URL(hub.link).hash));
            assert.equal(await tab.run(countVisit, hub.link), version);
            await tab.run(cache, "sw.js", { files: ["named"] });
        }
        assert.equal(await tab.run(get, "private"), "private");
        for (const args of [["library/service-worker.js"], ["sw.js", { files: ["missing"] }]])
            await assert.rejects(tab.run(cache, ...args), { code: "load-failed" });

        site.close();
        await tab.load();
        await tab.run(cache, "sw.js", { files: ["named"] });
        assert.equal(await tab.run(() => window.Mesh.version), versions.at(-1));
        assert.equal(await tab.run(countVisit, hub.link), versions.length + 1);
        assert.equal(await tab.run(get, "named"), "named");
        await assert.rejects(tab.run(get, "private"));
        const stored = await tab.run(async () => {
            const cache = await caches.open((await caches.keys())[0]);
            return (await cache.keys()).map(({ url }) => url);
        });
        assert.ok(stored.includes(site.url) && !stored.join().includes("secret"), stored.join());
        await t.closeTab(tab);
    }
}

async function openLocalFile(t, browser) {
    const [{ link }, folder] = [await t.hub(), temporaryFolder()];
    copyFileSync(packaged("mesh-room.js"), join(folder, "mesh-room.js"));
    const file = join(folder, "page.html");
    writeFileSync(file, '<script src="mesh-room.js"></script>');
    const tab = await t.page(browser, `file://${file}`);
    assert.equal(await tab.run(countVisit, link), 1);
    const peer = await t.tab("chromium", link, { entry: "mesh-room/channels" });
    await peer.untilEqual(() => window.room.channel("doc").counter("visits").value, 1);
    await t.closeTab(peer);

    const entry = new URL("/library/channels.js", link);
    writeFileSync(file, `<script type="module">import * as Mesh from "${entry}"; window.Mesh = Mesh;</script>`);
    await tab.load();
    assert.equal(await tab.run(countVisit, link), 2);
}

export const tests = {
    "a page starts without its server after one visit, in its latest version": (t) => startOffline(t, "chromium"),
    "a local file joins and keeps its data, with the classic script or the hub's module": (t) =>
        openLocalFile(t, "chromium"),
};

export const longTests = {
    "Firefox starts a page without its server": (t) => startOffline(t, "firefox"),
    "Firefox joins from a local file": (t) => openLocalFile(t, "firefox"),
};
