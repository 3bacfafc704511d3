// Single-shot HPKE in base mode, composed from WebCrypto: DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM.
// Source: RFC 9180, sections 4, 4.1, 5.1 and 6.1. Native nodes do the same with OpenSSL.
import { aesGCM } from "./cryptography.js";
import { importKeyPair, randomBytes } from "./keys.js";
import { concatenate, fromHex, toHex, toUTF8 } from "./values.js";

const KEM_SUITE = concatenate([toUTF8("KEM"), fromHex("0020")]);
const SUITE = concatenate([toUTF8("HPKE"), fromHex("002000010001")]);
const VERSION = toUTF8("HPKE-v1");
const INFO = toUTF8("mesh seal 1");
const EMPTY = new Uint8Array();
const PRIME = 2n ** 255n - 19n;

/**
 * Returns the encapsulated key followed by the ciphertext.
 * @param {Uint8Array} plaintext
 * @param {Uint8Array} additionalData
 * @param {Uint8Array} signingKey The recipient's Ed25519 key.
 */
export async function seal(plaintext, additionalData, signingKey) {
    const recipient = toMontgomery(signingKey);
    const ephemeral = await importKeyPair("X25519", randomBytes(32));
    const { key, nonce } = await schedule(
        ephemeral.privateKey,
        recipient,
        concatenate([ephemeral.publicKey, recipient]),
    );
    return concatenate([ephemeral.publicKey, await aesGCM("encrypt", key, nonce, additionalData, plaintext)]);
}

/**
 * @param {Uint8Array} sealed
 * @param {Uint8Array} additionalData
 * @param {import("./keys.js").KeyPair} recipient
 */
export async function open(sealed, additionalData, recipient) {
    const encapsulated = sealed.subarray(0, 32);
    const { key, nonce } = await schedule(
        recipient.privateKey,
        encapsulated,
        concatenate([encapsulated, recipient.publicKey]),
    );
    return aesGCM("decrypt", key, nonce, additionalData, sealed.subarray(32));
}

/**
 * @param {CryptoKey} privateKey
 * @param {Uint8Array} publicKey
 * @param {Uint8Array} kemContext
 */
async function schedule(privateKey, publicKey, kemContext) {
    const peer = await crypto.subtle.importKey("raw", publicKey, "X25519", false, []);
    const agreed = new Uint8Array(await crypto.subtle.deriveBits({ name: "X25519", public: peer }, privateKey, 256));
    const shared = await expand(
        KEM_SUITE,
        await extract(KEM_SUITE, "eae_prk", agreed),
        "shared_secret",
        kemContext,
        32,
    );
    const context = concatenate([
        Uint8Array.of(0),
        await extract(SUITE, "psk_id_hash", EMPTY),
        await extract(SUITE, "info_hash", INFO),
    ]);
    const secret = await extract(SUITE, "secret", EMPTY, shared);
    return {
        key: await expand(SUITE, secret, "key", context, 16),
        nonce: await expand(SUITE, secret, "base_nonce", context, 12),
    };
}

/**
 * WebCrypto's HKDF cannot extract without expanding, so both steps use its HMAC.
 * @param {Uint8Array} suite
 * @param {string} label
 * @param {Uint8Array} material
 */
function extract(suite, label, material, salt = new Uint8Array(32)) {
    return hmac(salt, [VERSION, suite, toUTF8(label), material]);
}

/**
 * @param {Uint8Array} suite
 * @param {Uint8Array} key
 * @param {string} label
 * @param {Uint8Array} info
 * @param {number} count At most 32, which is one block.
 */
async function expand(suite, key, label, info, count) {
    return (await hmac(key, [Uint8Array.of(0, count), VERSION, suite, toUTF8(label), info, Uint8Array.of(1)])).subarray(
        0,
        count,
    );
}

/**
 * @param {Uint8Array} key
 * @param {Uint8Array[]} parts
 */
async function hmac(key, parts) {
    const imported = await crypto.subtle.importKey("raw", key, { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
    return new Uint8Array(await crypto.subtle.sign("HMAC", imported, concatenate(parts)));
}

/**
 * Maps an Ed25519 public key to X25519: u = (1 + y) / (1 - y), as in RFC 7748, section 4.1.
 * @param {Uint8Array} key
 */
function toMontgomery(key) {
    const y = BigInt(`0x0${toHex(key.slice().reverse())}`) % 2n ** 255n;
    const u = ((1n + y) * power(2n * PRIME + 1n - y, PRIME - 2n)) % PRIME;
    const isOnCurve = power(((u + 486662n) * u + 1n) * u, (PRIME - 1n) / 2n) === 1n;
    if (key.length !== 32 || y >= PRIME || !isOnCurve)
        throw new DOMException("the key is not a point of the curve", "DataError");
    return fromHex(u.toString(16).padStart(64, "0")).reverse();
}

/**
 * Only public values pass through here, so it need not take constant time.
 * @param {bigint} base
 * @param {bigint} exponent
 */
function power(base, exponent) {
    let result = 1n;
    for (const bit of exponent.toString(2)) result = (result * result * (bit === "1" ? base : 1n)) % PRIME;
    return result;
}
