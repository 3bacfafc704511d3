import { publicKeyOf } from "./ed25519.js";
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

/** @param {Uint8Array} bytes */
function toBase64URL(bytes) {
    const text = btoa(String.fromCharCode(...bytes));
    return text.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/**
 * @param {"Ed25519" | "X25519"} name
 * @param {Uint8Array} seed
 * @param {boolean} isExtractable
 * @returns {Promise<CryptoKey>}
 */
async function importPrivateKey(name, seed, isExtractable) {
    const encoded = concatenate([fromHex(PKCS8_PREFIXES[name]), seed]);
    const usage = name === "Ed25519" ? "sign" : "deriveBits";
    try {
        return await crypto.subtle.importKey("pkcs8", encoded, name, isExtractable, [usage]);
    } catch (error) {
        // WebKitGTK refuses the one key in 256 whose first byte is zero.
        if (seed[0] !== 0) throw error;
        // X25519 ignores the lowest three bits (RFC 7748, section 5).
        if (name === "X25519") return importPrivateKey(name, Uint8Array.of(1, ...seed.subarray(1)), isExtractable);
        const [d, x] = [seed, publicKeyOf(await agreementSecret(seed))].map(toBase64URL);
        return crypto.subtle.importKey("jwk", { kty: "OKP", crv: name, d, x }, name, isExtractable, [usage]);
    }
}

/**
 * @param {"Ed25519" | "X25519"} name
 * @param {Uint8Array} seed
 * @returns {Promise<KeyPair>}
 */
export async function importKeyPair(name, seed) {
    const load = (/** @type {boolean} */ isExtractable) => importPrivateKey(name, seed, isExtractable);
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
 */
export async function agreementSecret(seed) {
    return new Uint8Array(await crypto.subtle.digest("SHA-512", seed), 0, 32);
}

/**
 * @param {Uint8Array} seed
 * @returns {Promise<Identity>}
 */
export async function deriveIdentity(seed) {
    const secret = await agreementSecret(seed);
    const [signing, agreement] = await Promise.all([importKeyPair("Ed25519", seed), importKeyPair("X25519", secret)]);
    return { signing, agreement };
}
