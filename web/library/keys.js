import { MeshError, messageOf } from "./errors.js";
import { concatenate, fromHex } from "./values.js";

/**
 * A key pair whose private half scripts cannot read.
 * @typedef {{ publicKey: Uint8Array, privateKey: CryptoKey }} KeyPair
 */

/**
 * A node's Ed25519 key, and the X25519 key that corresponds to it.
 * @typedef {{ signing: KeyPair, agreement: KeyPair }} Identity
 */

/** WebCrypto imports a private key only inside PKCS #8 (RFC 8410). */
const PKCS8_PREFIXES = { Ed25519: "302e020100300506032b657004220420", X25519: "302e020100300506032b656e04220420" };

/** @param {number} count */
export function randomBytes(count) {
    const bytes = new Uint8Array(count);
    const limit = 65536;
    for (let start = 0; start < count; start += limit) crypto.getRandomValues(bytes.subarray(start, start + limit));
    return bytes;
}

/**
 * @param {"Ed25519" | "X25519"} name
 * @param {Uint8Array} seed
 * @returns {Promise<KeyPair>}
 */
export async function importKeyPair(name, seed) {
    const encoded = concatenate([fromHex(PKCS8_PREFIXES[name]), seed]);
    /** @param {boolean} isExtractable */
    const load = (isExtractable) =>
        crypto.subtle.importKey("pkcs8", encoded, { name }, isExtractable, [
            name === "Ed25519" ? "sign" : "deriveBits",
        ]);
    try {
        const { x = "" } = await crypto.subtle.exportKey("jwk", await load(true));
        const publicKey = Uint8Array.from(atob(x.replaceAll("-", "+").replaceAll("_", "/")), (byte) =>
            byte.charCodeAt(0),
        );
        return { publicKey, privateKey: await load(false) };
    } catch (error) {
        throw new MeshError("unsupported", `this browser has no ${name} in WebCrypto; update it (${messageOf(error)})`);
    }
}

/**
 * The X25519 secret is the first half of the SHA-512 of the seed, as on native nodes (RFC 8032, section 5.1.5).
 * @param {Uint8Array} seed
 * @returns {Promise<Identity>}
 */
export async function deriveIdentity(seed) {
    const digest = new Uint8Array(await crypto.subtle.digest("SHA-512", seed));
    const [signing, agreement] = await Promise.all([
        importKeyPair("Ed25519", seed),
        importKeyPair("X25519", digest.subarray(0, 32)),
    ]);
    return { signing, agreement };
}
