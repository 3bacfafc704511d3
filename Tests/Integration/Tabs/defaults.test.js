// Defaults beside the plain writes of earlier versions. These tests need no browser and no core.
import assert from "node:assert/strict";
import { webcrypto } from "node:crypto";
import { mergeContext } from "../../../web/library/conflicts.js";
import { KeyValue } from "../../../web/library/key-value.js";
import { encodeValue } from "../../../web/library/values.js";

globalThis.crypto ??= webcrypto;

class MapBesideOlderTab extends KeyValue {
    constructor() {
        const host = { handle() {}, tell() {}, track: (write) => write };
        mergeContext(host).hasMetOlderTab = true;
        super(async (assignments) => this.confirm(assignments, false), undefined, { host, keyLimit: 1024 });
        this.markLoaded();
    }

    async receive(key, value) {
        this.confirm([[key, encodeValue(value)]], false);
        await new Promise(setImmediate);
    }
}

export const tests = {
    async "an older tab removes a sample for good, but not an input that it never showed"() {
        for (const [guessed, expected] of [
            [["sample"], []],
            [["input"], ["input"]],
        ]) {
            const map = new MapBesideOlderTab();
            if (!map.has("list")) await map.set("list", guessed);
            await map.receive("list", ["sample", "own"]);
            await map.receive("list", []);
            assert.deepEqual(map.get("list"), expected);
        }
    },
};
