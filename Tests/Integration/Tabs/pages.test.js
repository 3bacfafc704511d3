// The pages of `mesh hub`, served by the hub and driven through their controls.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Hues } from "../../../web/hub/common/hues.js";
import { replay } from "../../../web/hub/examples/four-in-a-row.js";
import { Child, temporaryFolder } from "./support/process.js";

const MARKUP = "<img src=x><b>bold";

/** Opens a page of the hub, and waits until it has joined. */
async function open(t, link, page, name) {
    const tab = await t.page("chromium", `${link.replace(/[^/]*#/, `${page}#`)}&name=${encodeURIComponent(name)}`);
    await tab.until(() => document.querySelector("main:not([hidden])") !== null);
    tab.click = (selector) => tab.run((selector) => document.querySelector(selector).click(), selector);
    const includes = (selector, text) => document.querySelector(selector)?.textContent.includes(text);
    tab.shows = (selector, text) =>
        tab.until(includes, selector, text).catch(async (cause) => {
            const page = await tab.run(() => document.body.innerText);
            throw new Error(`${selector} lacks "${text}" in this page:\n${page}`, { cause });
        });
    tab.type = async (selector, text) => {
        await tab.until((selector) => !document.querySelector(selector).readOnly, selector);
        await tab.run((selector) => document.querySelector(selector).focus(), selector);
        await tab.call("Input.insertText", { text });
    };
    return tab;
}

async function assertOnlyText(tab) {
    const found = await tab.run(() => [...document.querySelectorAll("img, b, .error")].map((node) => node.outerHTML));
    // On a busy machine a link can fail and be made again, which the page reports.
    const isLinkFailure = (html) =>
        /^<div class="error">.*\((timeout|closed|no-answer|no-path|handshake|unavailable)\)/.test(html);
    assert.deepEqual(
        found.filter((html) => !isLinkFailure(html)),
        [],
    );
}

export const tests = {
    async "the printed link shares state, the live page shows it, and its read-only link cannot write"(t) {
        const hub = await t.hub();
        const [first, second] = [await open(t, hub.link, "", MARKUP), await open(t, hub.link, "", "Second")];
        const live = await open(t, hub.link, "live.html", "Live");
        await live.shows("#summary", "3 direct");
        await first.click("#plus");
        await second.shows("#count", "1");
        await second.click("#board button");
        await first.until(() => document.querySelector("#board [aria-pressed=true]") !== null);
        await first.type("#note", MARKUP);
        await second.untilEqual(() => document.querySelector("#note").value, MARKUP);
        await second.shows("#peers", MARKUP);
        await live.shows("#operations", "demo/counter");
        await live.shows("#operations", "demo/board/0 write");
        await live.shows("#peers", MARKUP);
        // The second edit has seen the first.
        await live.until(
            () =>
                document.querySelector("#operations .clock")?.children.length === 2 &&
                !!document.querySelector(".arrow"),
        );

        const writer = await t.tab("chromium", hub.link, { signalling: "manual", persist: false });
        const data = await writer.run(
            (note) =>
                window.room.state
                    .set("note", note)
                    .then(() => window.room.export())
                    .then(Array.from),
            `${MARKUP}!`,
        );
        await writer.run(
            (link, data) => window.enter(link, { persist: false, import: new Uint8Array(data) }),
            hub.link,
            data,
        );
        await live.shows("#conflicts", "state/note");
        await t.closeTab(writer);

        await live.click("#raft");
        await live.shows("#peers .leader", "leader");

        await live.click("#read-only");
        const link = await live.until(() => document.querySelector(".offer input")?.value);
        const reader = await open(t, link, "live.html", "Reader");
        await reader.shows("header", "read-only");
        await reader.shows("#peers", "Second");
        assert.equal(await reader.run(() => document.querySelector("#operator").hidden), true);
        const write = async () => {
            const { join } = await import("/library/index.js");
            const room = await join(location.href, { persist: false });
            await room
                .channel("demo")
                .counter("counter")
                .add(5)
                .finally(() => room.leave());
        };
        await assert.rejects(reader.run(write), { code: "forbidden" });

        await hub.kill();
        await first.shows("#status", "hub offline");
        await second.click("#plus");
        await first.shows("#count", "2");
        await reader.shows("#operations tr", "demo/counter");
        for (const tab of [first, second, live, reader]) await assertOnlyText(tab);
    },

    async "tabs link through TURN with the hub's credentials, and the live page shows which links are relayed"(t) {
        const folder = temporaryFolder();
        writeFileSync(join(folder, "secret"), "0123456789abcdef0123456789abcdef");
        const options = `-n --listening-ip 10.46.0.2 --relay-ip 10.46.0.2 --no-tls --no-dtls --no-cli --relay-threads 1
            --use-auth-secret --static-auth-secret 0123456789abcdef0123456789abcdef --realm test --log-file stdout
            --pidfile ${folder}/pid --db ${folder}/db`;
        const server = new Child("turnserver", options.split(/\s+/));
        t.defer(() => server.kill());
        const { link } = await t.hub(0, "--ice", "turn:10.46.0.2:3478", "--turn-secret-file", join(folder, "secret"));
        const tab = await t.tab("firefox", link, { iceTransportPolicy: "relay" });
        const live = await open(t, link, "live.html", "Live");
        await tab.untilEqual(() => window.room.peers.map(({ link }) => link), ["relayed"]);
        await live.shows("#summary", "0 direct · 1 relayed");
        await tab.run(() => window.room.channel("demo").counter("counter").add());
        await live.shows("#operations", "demo/counter");

        const username = `${Math.floor(Date.now() / 1000) + 3600}:test`;
        const credential = createHmac("sha1", "0123456789abcdef0123456789abcdef").update(username).digest("base64");
        const servers = [
            { urls: "turn:10.46.0.2:3478", username, credential },
            { urls: "turn:10.46.0.2:3478", username, credential: "wrong" },
            { urls: "http://localhost" },
        ];
        const check = async (servers) =>
            (await import("/library/index.js")).checkIceServers(servers, { timeout: 90_000 });
        const [good, refused, malformed] = await live.run(check, servers);
        assert.deepEqual(good, { url: servers[0].urls, addresses: ["10.46.0.2"] });
        assert.deepEqual([refused.addresses, refused.problem], [[], "the server has refused the credentials"]);
        assert.match(malformed.problem, /http/);
    },

    async "two tabs chat, edit a text with cursors, and play"(t) {
        const { link } = await t.hub();
        const pair = async (page) => [await open(t, link, page, MARKUP), await open(t, link, page, "Second")];
        const finish = async (...tabs) => {
            for (const tab of tabs) await assertOnlyText(tab).then(() => t.closeTab(tab));
        };

        let [first, second] = await pair("chat.html");
        await first.type("#draft", MARKUP);
        await second.shows("#typing", `${MARKUP} is typing`);
        await first.click("#composer button");
        await second.shows("#messages p", MARKUP);
        await finish(first, second);

        [first, second] = await pair("editor.html");
        await first.type("#text", MARKUP);
        await second.untilEqual(() => document.querySelector("#text").value, MARKUP);
        await first.run(() => document.querySelector("#text").setSelectionRange(0, 4));
        await second.untilEqual(() => document.querySelector(".selected")?.textContent, "<img");
        await second.untilEqual(() => document.querySelector(".cursor")?.dataset.name, MARKUP);
        await finish(first, second);

        [first, second] = await pair("game.html");
        for (let turn = 0; turn < 7; turn++) {
            const tab = [first, second][turn % 2];
            await tab.untilEqual(() => document.querySelectorAll("#columns [class*=seat]").length, turn);
            await tab.until(() => !document.querySelector("#columns button").disabled);
            await tab.click(`#columns button:nth-child(${1 + (turn % 2)})`);
        }
        await second.shows("#state", `${MARKUP} wins`);
        await finish(first, second);
    },

    async "a call reaches a tab that comes later, which answers with audio, and ends when they hang up"(t) {
        const { link } = await t.hub();
        const first = await open(t, link, "call.html", MARKUP);
        await first.click("#with-video");
        await first.shows(".own", MARKUP);
        const second = await open(t, link, "call.html", "Second");
        await second.shows("#tiles", MARKUP);
        await second.until(() => document.querySelector("video").videoWidth > 0);
        const players = () =>
            [...document.querySelectorAll("video")].map(({ muted, srcObject }) => {
                const kinds = srcObject.getTracks().flatMap(({ enabled, kind }) => (enabled ? kind : []));
                return `${muted ? "silent" : "audible"} ${kinds.sort()}`;
            });
        await second.untilEqual(players, ["silent audio,video"]);
        await second.click("#with-audio");
        await second.untilEqual(players, ["audible audio,video", "silent audio"]);
        await first.click("#microphone");
        await first.untilEqual(players, ["silent video", "audible audio"]);
        await first.click("#hang-up");
        await second.untilEqual(players, ["silent audio"]);
        for (const tab of [first, second]) await assertOnlyText(tab);
    },

    "those in a room have distinct colours, however many have been there before"() {
        for (let past = 0; past < 50; past++) {
            const [hues, present] = [new Hues(), []];
            hues.present = () => present;
            for (let number = 0; number < past; number++) hues.of(`past ${number}`);
            for (const least of [90, 90, 90, 60, 45, 30]) {
                const id = `n${(past + 1) * 7919 ** present.length}`;
                for (const other of present) {
                    const angle = Math.abs(hues.of(id) - hues.of(other));
                    assert.ok(Math.min(angle, 360 - angle) >= least, `${id} and ${other} are ${angle}° apart`);
                }
                hues.of(id);
                present.push(id);
            }
        }
    },

    async "a page with a damaged link says why it cannot join"(t) {
        const tab = await open(t, (await t.hub()).link.slice(0, -1), "", "First");
        await tab.shows(".stopped", "copy the whole link");
    },

    "the game skips illegal and malformed moves"() {
        const move = (author, turn, column) => ({ author, value: { round: 0, turn, column } });
        const game = replay([
            ...[move("a", 0, 3), move("b", 0, 4), move("a", 1, 0), move("b", 1, 7), move("b", 1, "length")],
            ...[{ author: "b", value: null }, move("b", 1, 3), move("c", 2, 3)],
        ]);
        assert.deepEqual([game.players, game.turn, game.columns[3]], [["a", "b"], 2, [0, 1]]);
    },
};
