import { randomBytes } from "./keys.js";
import { concatenate, toHex } from "./values.js";

const NONCE_LENGTH = 12;
const CACHED_KEY_LIMIT = 1024;

/** Answers the core's requests for cryptography with WebCrypto. The answer `null` rejects the input. */
export class Cryptography {
    #identity;
    #secret;
    /** @type {Map<string, Promise<CryptoKey>>} */
    #publicKeys = new Map();

    /**
     * @param {import("./keys.js").Identity} identity
     * @param {CryptoKey} secret The key in the link, which signs this node's pass.
     */
    constructor(identity, secret) {
        this.#identity = identity;
        this.#secret = secret;
    }

    /**
     * @param {Uint8Array} message
     * @param {boolean} withSecret
     */
    async sign(message, withSecret) {
        const key = withSecret ? this.#secret : this.#identity.signing.privateKey;
        return new Uint8Array(await crypto.subtle.sign("Ed25519", key, message));
    }

    /**
     * @param {Uint8Array} key
     * @param {Uint8Array} signature
     * @param {Uint8Array} message
     */
    async verify(key, signature, message) {
        try {
            return (await crypto.subtle.verify("Ed25519", await this.#publicKey(key), signature, message))
                ? new Uint8Array()
                : null;
        } catch (error) {
            return rejection(error);
        }
    }

    /**
     * @param {Uint8Array} data
     * @param {Uint8Array} additionalData
     * @param {Uint8Array} key
     */
    async encrypt(data, additionalData, key) {
        const iv = randomBytes(NONCE_LENGTH);
        return concatenate([iv, await aesGCM("encrypt", key, iv, additionalData, data)]);
    }

    /**
     * @param {Uint8Array} data
     * @param {Uint8Array} additionalData
     * @param {Uint8Array} key
     */
    decrypt(data, additionalData, key) {
        return aesGCM(
            "decrypt",
            key,
            data.subarray(0, NONCE_LENGTH),
            additionalData,
            data.subarray(NONCE_LENGTH),
        ).catch(rejection);
    }

    /**
     * @param {Uint8Array} data
     * @param {Uint8Array} additionalData
     * @param {Uint8Array} recipient An Ed25519 key.
     */
    async seal(data, additionalData, recipient) {
        return (await import("./hpke.js")).seal(data, additionalData, recipient).catch(rejection);
    }

    /**
     * @param {Uint8Array} data
     * @param {Uint8Array} additionalData
     */
    async unseal(data, additionalData) {
        return (await import("./hpke.js")).open(data, additionalData, this.#identity.agreement).catch(rejection);
    }

    /** @param {number} count */
    async random(count) {
        return randomBytes(count);
    }

    /** @param {Uint8Array} key */
    #publicKey(key) {
        const name = toHex(key);
        const imported =
            this.#publicKeys.get(name) ?? crypto.subtle.importKey("raw", key, "Ed25519", false, ["verify"]);
        if (this.#publicKeys.size >= CACHED_KEY_LIMIT) this.#publicKeys.clear();
        this.#publicKeys.set(name, imported);
        return imported;
    }
}

/**
 * @param {"encrypt" | "decrypt"} direction
 * @param {Uint8Array} key
 * @param {Uint8Array} iv
 * @param {Uint8Array} additionalData
 * @param {Uint8Array} data
 */
export async function aesGCM(direction, key, iv, additionalData, data) {
    const imported = await crypto.subtle.importKey("raw", key, "AES-GCM", false, [direction]);
    return new Uint8Array(await crypto.subtle[direction]({ name: "AES-GCM", iv, additionalData }, imported, data));
}

/**
 * Turns the errors by which WebCrypto refuses its input into `null`, and throws the others.
 * @param {any} error
 */
function rejection(error) {
    if (error?.name === "DataError" || error?.name === "OperationError") return null;
    throw error;
}
