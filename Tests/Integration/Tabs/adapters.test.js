// The parts of the library that need no browser and no core.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { webcrypto } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import * as cbor from "../../../web/library/cbor.js";
import { soleFingerprint } from "../../../web/library/connection.js";
import { Cryptography } from "../../../web/library/cryptography.js";
import { differingRange } from "../../../web/library/diff.js";
import { Emitter } from "../../../web/library/emitter.js";
import { openFileStore } from "../../../web/library/file-store.js";
import { deriveIdentity } from "../../../web/library/keys.js";
import { applySplices, compose, fromSplices, OperationQueue, toSplices } from "../../../web/library/operations.js";
import { SequenceBridge } from "../../../web/library/sequence-bridge.js";
import { decodeValue, encodeValue, fromHex, isWellFormed, toHex, toUTF8 } from "../../../web/library/values.js";
import { temporaryFolder } from "./support/process.js";
import { seededRandom } from "./support/random.js";

globalThis.crypto ??= webcrypto;

export const tests = {
    "values survive their encoding, and plain strings are stored as they are"() {
        const binary = ["", "68", "ff", "ff62696e", "ff62696e00", "ffd8ff"].map(fromHex);
        for (const value of [
            "",
            "hello",
            "42",
            "null",
            '"x"',
            "\ufeffx",
            "\ud800",
            42,
            -0.5,
            null,
            false,
            [1, { a: [] }],
            ...binary,
        ]) {
            assert.deepEqual(decodeValue(encodeValue(value)), value);
        }
        assert.deepEqual(encodeValue("hello"), toUTF8("hello"));
        assert.deepEqual(encodeValue({ a: 1, b: 2 }), encodeValue({ b: 2, a: 1 }));
        const cycle = {};
        cycle.self = cycle;
        for (const value of [
            undefined,
            NaN,
            1n,
            () => {},
            new Map(),
            { inner: new Uint8Array(1) },
            new ArrayBuffer(1),
            { inner: Buffer.from("a") },
            [new Date()],
            new Date(),
            new (class Point {})(),
            [undefined],
            cycle,
        ]) {
            assert.throws(() => encodeValue(value), { code: "bad-argument" });
        }
    },

    "stored text is read as JSON exactly if JSON.parse accepts it"() {
        const random = seededRandom(1);
        const parts = [...' \n\t\r\u00a0-+.eE019"[]{}x', "true", "false", "null"];
        for (let round = 0; round < 20_000; round++) {
            const text = Array.from({ length: random(6) }, () => parts[random(parts.length)]).join("");
            let expected;
            try {
                expected = JSON.parse(text);
            } catch {
                expected = text;
            }
            assert.deepEqual([decodeValue(toUTF8(text)), decodeValue(encodeValue(text))], [expected, text]);
        }
    },

    "CBOR matches the examples of RFC 8949"() {
        const examples = [
            [0, "00"],
            [24, "1818"],
            [1000, "1903e8"],
            [1000000, "1a000f4240"],
            [1000000000000, "1b000000e8d4a51000"],
            [-1000, "3903e7"],
            [false, "f4"],
            [null, "f6"],
            [fromHex("01020304"), "4401020304"],
            ["\u6c34", "63e6b0b4"],
            [{ a: 1, b: [2, 3] }, "a26161016162820203"],
        ];
        for (const [value, hex] of examples) {
            assert.equal(toHex(cbor.encode(value)), hex);
            assert.deepEqual(cbor.decode(fromHex(hex)), value);
        }
    },

    "the differing range of two texts splits no character"() {
        const random = seededRandom(1);
        const characters = ["a", "b", "\n", "😀", "😁", "𠈀"];
        const draw = () => Array.from({ length: random(12) }, () => characters[random(6)]).join("");
        for (let round = 0; round < 3000; round++) {
            const [before, after] = [draw(), draw()];
            const splice = differingRange(before, after, random(after.length + 1));
            assert.equal(applySplices(before, [splice]), after);
            assert.ok(isWellFormed(splice.inserted) && isWellFormed(before.slice(0, splice.index)));
        }
    },

    "composed operations do what their parts do"() {
        const random = seededRandom(1);
        for (let round = 0; round < 3000; round++) {
            let [text, all] = ["0123456789", []];
            for (const letter of "abcde") {
                const index = random(text.length + 1);
                const splice = { index, removed: random(text.length - index + 1), inserted: letter.repeat(random(4)) };
                [text, all] = [applySplices(text, [splice]), compose(all, fromSplices([splice]))];
                assert.equal(applySplices("0123456789", toSplices(all)), text);
            }
        }
    },

    "the page follows the deltas of a text, also where they cut characters"() {
        const random = seededRandom(1);
        const bytes = toUTF8("aé😀水");
        for (let round = 0; round < 300; round++) {
            const [bridge, page] = [new SequenceBridge({ type: "text" }), new OperationQueue(true)];
            const stored = [];
            let shown = "";
            for (let step = 0; step < 10; step++) {
                const [index, start] = [random(stored.length + 1), random(bytes.length)];
                const inserted = bytes.slice(start, start + random(6));
                const removed = stored.splice(index, random(4), ...inserted).length;
                bridge.update({ text: fromSplices([{ index, removed, inserted }]) });
                shown = applySplices(shown, page.receive(bridge.synchronize()));
                const fresh = new SequenceBridge({ type: "text" });
                fresh.update({ text: [Uint8Array.from(stored)] });
                assert.equal(shown, applySplices("", toSplices(fresh.synchronize().operation ?? [])));
            }
        }
    },

    "the page and the worker keep exactly the items that neither deleted, however their messages cross"() {
        for (let seed = 1; seed <= 500; seed++) {
            const random = seededRandom(seed);
            const sides = [true, false].map((isFirst) => ({
                queue: new OperationQueue(isFirst),
                items: [],
                inbox: [],
            }));
            const [alive, deliver] = [
                new Set(),
                (side) => (side.items = applySplices(side.items, side.queue.receive(side.inbox.shift()))),
            ];
            for (let step = 0; step < 60; step++) {
                const [side, other] = random(2) ? sides : [sides[1], sides[0]];
                if (side.inbox.length > 0 && random(2)) {
                    deliver(side);
                    if (random(2)) other.inbox.push(side.queue.send());
                    continue;
                }
                const index = random(side.items.length + 1);
                const removed = random(Math.min(3, side.items.length - index + 1));
                const inserted = Array.from({ length: random(4) }, (_, number) => `${step}.${number}`);
                side.items.slice(index, index + removed).forEach((item) => alive.delete(item));
                inserted.forEach((item) => alive.add(item));
                side.items = applySplices(side.items, [{ index, removed, inserted }]);
                other.inbox.push(side.queue.send(fromSplices([{ index, removed, inserted }])));
            }
            for (const side of sides) while (side.inbox.length > 0) deliver(side);
            assert.deepEqual(sides[0].items, sides[1].items, `seed ${seed}`);
            assert.deepEqual(new Set(sides[0].items), alive, `seed ${seed}`);
        }
    },

    "indices stay exact in a text that is not valid UTF-8"() {
        const bridge = new SequenceBridge({ channel: "c", stream: "s", path: [], type: "text" });
        const page = new OperationQueue(true);
        bridge.update({ text: [fromHex("f09f9880" + "f09f" + "c3a9" + "eda080" + "78")] });
        assert.equal(applySplices("", page.receive(bridge.synchronize())), "😀\ufffd\ufffdé\ufffd\ufffd\ufffdx");
        const edits = bridge.receive(page.send(fromSplices([{ index: 4, removed: 4, inserted: "ß" }])));
        assert.deepEqual(edits, [
            ["s", [], "type", 6, toUTF8("ß")],
            ["s", [], "erase", 8, 5],
        ]);
    },

    "the manual explains every error code"() {
        const sources = execFileSync(
            "grep",
            ["-rh", "", "web/library", "Sources/Node/MeshTab", "Sources/Node/Rooms/MeshRoom"],
            {
                encoding: "utf8",
            },
        );
        const pattern = /(?:(?:MeshError|Failure)\(\s*|code: |case \.\w+: \()"([a-z-]+)",/g;
        const codes = new Set(Array.from(sources.matchAll(pattern), ([, code]) => code));
        assert.ok(["no-path", "no-raft-group", "insecure-context"].every((code) => codes.has(code)));
        const table = fs
            .readFileSync("docs/reference/browser-library.md", "utf8")
            .split("\n## ")
            .find((part) => part.startsWith("Errors"));
        assert.deepEqual(
            [...codes].filter((code) => !table.includes(`\`${code}\``)),
            [],
        );
    },

    "the emitter chains, counts and removes its listeners"() {
        const [emitter, calls] = [new Emitter(["a", "b"]), []];
        const listener = (value) => calls.push(value);
        emitter
            .once("a", (value) => calls.push(`once ${value}`))
            .on("a", listener)
            .addEventListener("b", listener);
        assert.deepEqual([emitter.eventNames(), emitter.listenerCount("a")], [["a", "b"], 2]);
        assert.deepEqual(
            [emitter.emit("a", 1), emitter.emit("a", 2), emitter.off("a", listener).emit("a", 3)],
            [true, true, false],
        );
        assert.deepEqual([calls, emitter.removeAllListeners().eventNames()], [["once 1", 1, 2], []]);
        assert.throws(() => emitter.on("c", listener), /no event "c"; use one of a, b/);
    },

    "a description with two fingerprints identifies nobody"() {
        const line = (byte, name = "sha-256") => `a=fingerprint:${name} ${Array(32).fill(byte).join(":")}\r\n`;
        assert.equal(toHex(soleFingerprint({ sdp: line("AB") + line("AB") })), "ab".repeat(32));
        for (const sdp of ["", line("AB") + line("CD"), line("AB") + line("CD", "SHA-512"), line("AB", "sha-1")]) {
            assert.throws(() => soleFingerprint({ sdp }), /exactly one/);
        }
    },

    async "both sides agree on a secret, and damaged input is rejected"() {
        const identity = await deriveIdentity(new Uint8Array(32).fill(1));
        const own = new Cryptography(identity);
        const sent = await own.agree(identity.agreement.publicKey, true);
        const received = await own.agree(sent.subarray(0, 32), false);
        assert.notDeepEqual(sent.subarray(0, 32), identity.agreement.publicKey);
        assert.equal(toHex(received), toHex(identity.agreement.publicKey) + toHex(sent.subarray(32)));
        const [text, context, key, nonce] = [toUTF8("secret"), toUTF8("context"), sent.slice(32), new Uint8Array(12)];
        const encrypted = await own.gcm(true, key, nonce, context, text);
        assert.deepEqual(await own.gcm(false, key, nonce, context, encrypted), text);
        const signature = await own.sign(text, false);
        const rejected = await Promise.all([
            own.agree(new Uint8Array(32), false),
            own.agree(new Uint8Array(9), false),
            own.gcm(false, key, nonce, text, encrypted),
            own.gcm(false, key, nonce, context, encrypted.subarray(0, 9)),
            own.verify(identity.signing.publicKey, signature, context),
            own.verify(identity.signing.publicKey.subarray(1), signature, text),
        ]);
        assert.deepEqual(
            rejected,
            rejected.map(() => null),
        );
    },

    async "a program that only seems to have ended can no longer write to its folder"() {
        const [folder, moved] = [temporaryFolder(), temporaryFolder()];
        const first = await openFileStore(folder, "room");
        await first.commit(Uint8Array.of(1), false);
        // Another container has another path to the folder, and another machine cannot reach the socket.
        fs.renameSync(join(folder, "room"), join(moved, "room"));
        fs.symlinkSync(join(moved, "room"), join(folder, "room"));
        await assert.rejects(openFileStore(moved, "room"), { code: "store-in-use" });
        const owner = fs.readdirSync(join(moved, "room")).find((name) => name.startsWith("owner-"));
        fs.rmSync(join(moved, "room", owner, "socket"));
        const second = await openFileStore(moved, "room");
        await second.commit(Uint8Array.of(2), false);
        await assert.rejects(first.commit(Uint8Array.of(3), false), { code: "store-in-use" });
        await Promise.all([first.close(), second.close()]);
        const third = await openFileStore(moved, "room");
        assert.deepEqual(third.records.map(toHex), ["01", "02"]);
        await third.close();
    },

    async "the file store keeps its key and records, and refuses a second program and damaged files"() {
        const folder = temporaryFolder();
        const open = () => openFileStore(folder, "room");
        const first = await open();
        for (const [byte, replaces] of [
            [1, false],
            [2, true],
            [3, false],
            [4, false],
        ])
            await first.commit(Uint8Array.of(byte), replaces);
        await assert.rejects(open(), { code: "store-in-use" });
        await first.close();
        const second = await open();
        assert.deepEqual(
            [second.records.map(toHex), second.identity.signing.publicKey],
            [["02", "03", "04"], first.identity.signing.publicKey],
        );
        await second.close();
        const record = join(folder, "room", "000000000002.record");
        fs.appendFileSync(record, "x");
        await assert.rejects(open(), { code: "store-damaged", message: /2.record does not match its checksum/ });
        fs.rmSync(record);
        await assert.rejects(open(), /3.record follows a record that is missing/);
    },
};
