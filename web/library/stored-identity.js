// The entry `own` of a database has one of two forms. The plain one is the `Identity`, which no script can export.
// WebKit stores a value with an X25519 `CryptoKey`, but reads all of it back as `null`, and so needs the wrapped form.
import { agreementSecret, importKeyPair, randomBytes } from "./keys.js";

/** @typedef {import("./keys.js").Identity} Identity */

/**
 * @typedef {object} WrappedIdentity
 * @property {import("./keys.js").KeyPair} signing
 * @property {{ key: CryptoKey, iv: Uint8Array, secret: ArrayBuffer }} wrapped The X25519 secret, encrypted by `key`.
 */

/**
 * @param {Identity} identity
 * @param {Uint8Array} seed From which it was derived.
 * @returns {Promise<WrappedIdentity>}
 */
export async function wrapIdentity({ signing }, seed) {
    const key = await crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
    const iv = randomBytes(12);
    const secret = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, key, await agreementSecret(seed));
    return { signing, wrapped: { key, iv, secret } };
}

/**
 * @param {Identity | WrappedIdentity} stored
 * @returns {Promise<Identity>}
 */
export async function unwrapIdentity(stored) {
    if (!("wrapped" in stored)) return stored;
    const { key, iv, secret } = stored.wrapped;
    const plain = new Uint8Array(await crypto.subtle.decrypt({ name: "AES-GCM", iv }, key, secret));
    return { signing: stored.signing, agreement: await importKeyPair("X25519", plain) };
}
