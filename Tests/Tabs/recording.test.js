import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { program } from "./support/fixture.js";
import { temporaryFolder } from "./support/process.js";

function replay(bytes) {
    const file = join(temporaryFolder(), "recording");
    writeFileSync(file, bytes);
    return spawnSync(program("mesh-hub"), ["replay", file], { encoding: "utf8" });
}

export const tests = {
    async "a tab's recording replays natively with the same outputs, and an altered one does not"(t) {
        const { link } = await t.hub();
        const tabs = [];
        for (const entry of ["mesh-room", "mesh-room/channels"])
            tabs.push(await t.tab("chromium", link, { entry, record: true }));
        for (const tab of tabs) await tab.run(() => window.room.channel("doc").text("text").insert(0, "recorded"));
        for (const tab of tabs) {
            await tab.untilEqual(() => window.room.channel("doc").text("text").value, "recordedrecorded");
            const bytes = Buffer.from(await tab.run(async () => [...(await window.room.recording())]));
            const { status, stdout, stderr } = replay(bytes);
            assert.equal(status, 0, stdout + stderr);
            assert.match(stdout, /replayed \d\d+ steps/);
            bytes.write("replaced", bytes.indexOf("recorded"));
            assert.equal(replay(bytes).status, 1);
        }
    },
};
