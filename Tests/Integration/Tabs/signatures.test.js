// Safari is reported to sign with a random nonce, so that two signatures of one message differ.
import assert from "node:assert/strict";
import { createHash, generateKeyPairSync, KeyObject, webcrypto } from "node:crypto";
import { startDevice } from "./support/devices.js";
import { eventually, until } from "./support/wait.js";

/** The order of Ed25519's base point (RFC 8032, section 5.1). */
const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

const sha512 = (...parts) => createHash("sha512").update(Buffer.concat(parts)).digest();
const toInteger = (bytes) => BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`);

/** Returns the secret scalar of a key and its point (section 5.1.5). */
function expand({ d, x }) {
    const bits = toInteger(sha512(Buffer.from(d, "base64url")));
    return [(bits & (2n ** 254n - 8n)) | (2n ** 254n), Buffer.from(x, "base64url")];
}

/** Section 5.1.6, with a new key pair as the nonce and its point. */
async function signRandomly(_, key, message) {
    const jwk = { format: "jwk" };
    const [secret, publicKey] = expand(KeyObject.from(key).export(jwk));
    const [nonce, point] = expand(generateKeyPairSync("ed25519", { privateKeyEncoding: jwk }).privateKey);
    const proof = (nonce + toInteger(sha512(point, publicKey, message)) * secret) % ORDER;
    return Buffer.concat([point, Buffer.from(proof.toString(16).padStart(64, "0"), "hex").reverse()]);
}

export const tests = {
    async "passes, channels, the DHT and the vault work with randomised signatures, across restarts"(t) {
        let count = 0;
        webcrypto.subtle.sign = (...args) => (count++, signRandomly(...args));
        t.defer(() => delete webcrypto.subtle.sign);
        const owner = await startDevice(t);
        const guest = await startDevice(t, await owner.room.invite());
        const retry = (call) => eventually({ run: call }, call);
        for (const round of [1, 2]) {
            await owner.meet(guest);
            const [own, other] = [owner, guest].map(({ room }) => room.closedChannel("plans", owner.room.key));
            await own.add(guest.room.key, "writer");
            await until(() => other.role === "writer");
            for (const channel of [own, other]) await channel.counter("edits").add();
            await owner.room.sync({ peers: 1 });
            assert.equal(own.counter("edits").value, 2 * round);

            await retry(() => owner.room.storage.create([guest.room.key]));
            await retry(() => owner.room.dht.put("key", round));
            await retry(() => owner.room.vault.put("diary", round));
            await retry(() => owner.room.vault.grant("diary", guest.room.key));
            assert.equal(await retry(() => guest.room.dht.get("key")), round);
            assert.equal(await retry(() => guest.room.vault.get("diary", { owner: owner.room.key })), round);
            for (const device of [owner, guest]) await device.restart();
        }
        assert.ok(count > 0);
        assert.deepEqual([...owner.errors, ...guest.errors], []);
    },
};
