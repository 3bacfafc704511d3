import { importKeyPair, randomBytes } from "./keys.js";
import { concatenate, toHex } from "./values.js";

const CACHED_KEY_LIMIT = 1024;

/** Answers the core's requests for cryptography with WebCrypto. The answer `null` rejects the input. */
export class Cryptography {
    #identity;
    #secret;
    #others;
    /** @type {Map<string, Promise<CryptoKey>>} */
    #publicKeys = new Map();

    /**
     * @param {import("./keys.js").Identity} identity
     * @param {CryptoKey} secret The key in the link, which signs this node's pass.
     * @param {Map<string, import("./keys.js").KeyPair>} others The X25519 keys of the profile's other tabs.
     */
    constructor(identity, secret, others = new Map()) {
        this.#identity = identity;
        this.#secret = secret;
        this.#others = others;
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
     * Returns the own X25519 public key, followed by the shared secret.
     * @param {Uint8Array} peer An X25519 public key.
     * @param {boolean} isEphemeral Whether to use a new key instead of this node's.
     * @param {string} [other] The key of another tab, which is used instead of this node's.
     */
    async agree(peer, isEphemeral, other = "") {
        const stored = this.#others.get(other) ?? this.#identity.agreement;
        const own = isEphemeral ? await importKeyPair("X25519", randomBytes(32)) : stored;
        try {
            const algorithm = {
                name: "X25519",
                public: await crypto.subtle.importKey("raw", peer, "X25519", false, []),
            };
            const secret = await crypto.subtle.deriveBits(algorithm, own.privateKey, 256);
            return concatenate([own.publicKey, new Uint8Array(secret)]);
        } catch (error) {
            return rejection(error);
        }
    }

    /**
     * @param {boolean} isEncrypting
     * @param {Uint8Array} key
     * @param {Uint8Array} iv
     * @param {Uint8Array} additionalData
     * @param {Uint8Array} data
     */
    async gcm(isEncrypting, key, iv, additionalData, data) {
        const direction = isEncrypting ? "encrypt" : "decrypt";
        const algorithm = { name: "AES-GCM", iv, additionalData };
        try {
            const imported = await crypto.subtle.importKey("raw", key, "AES-GCM", false, [direction]);
            return new Uint8Array(await crypto.subtle[direction](algorithm, imported, data));
        } catch (error) {
            return rejection(error);
        }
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
 * Turns the errors by which WebCrypto refuses its input into `null`, and throws the others.
 * @param {any} error
 */
function rejection(error) {
    if (error?.name === "DataError" || error?.name === "OperationError") return null;
    throw error;
}
