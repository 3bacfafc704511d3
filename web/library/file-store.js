// The store of Node.js. A room's folder holds the seed of the key, and one file for each commit, which is written under
// a temporary name and then renamed. The name of a commit that replaces all earlier ones ends in `.snapshot`.
import { createHash } from "node:crypto";
import * as fs from "node:fs/promises";
import { join } from "node:path";
import { MeshError } from "./errors.js";
import { inUse, lockFolder } from "./folder-lock.js";
import { deriveIdentity, randomBytes } from "./keys.js";

const RECORD_NAME = /^\d{12}\.(record|snapshot)$/;
const CHECKSUM_LENGTH = 32;

/**
 * @param {string} parent
 * @param {string} room
 * @returns {Promise<import("./store.js").Store>}
 */
export async function openFileStore(parent, room) {
    const folder = join(parent, room);
    await fs.mkdir(folder, { recursive: true, mode: 0o700 });
    await syncFolder(parent);
    const { workplace, release } = await lockFolder(await fs.realpath(folder));
    try {
        const present = await fs.readdir(folder);
        let names = present.filter((name) => RECORD_NAME.test(name)).sort();
        if (!present.includes("key")) {
            if (names.length > 0) throw damaged(join(folder, "key"), "is missing");
            await write(folder, workplace, "key", randomBytes(32));
        }
        const first = Math.max(0, names.map((name) => name.endsWith(".snapshot")).lastIndexOf(true));
        let number = names[first]?.endsWith(".snapshot") ? parseInt(names[first]) : 0;
        const records = [];
        for (const name of names.slice(first)) {
            if (parseInt(name) !== number++) throw damaged(join(folder, name), "follows a record that is missing");
            records.push(await read(join(folder, name)));
        }
        return {
            slot: undefined,
            identity: await deriveIdentity(await read(join(folder, "key"))),
            records,
            async commit(record, replaces) {
                const name = `${String(number++).padStart(12, "0")}.${replaces ? "snapshot" : "record"}`;
                await write(folder, workplace, name, record);
                if (replaces) {
                    for (const old of names) await fs.rm(join(folder, old));
                    names = [];
                }
                names.push(name);
            },
            close: release,
        };
    } catch (error) {
        await release();
        throw error;
    }
}

/**
 * @param {string} parent
 * @param {string} room
 */
export async function eraseFileStore(parent, room) {
    const folder = await fs.realpath(join(parent, room)).catch((error) => {
        if (error.code !== "ENOENT") throw error;
    });
    if (!folder) return;
    const { release } = await lockFolder(folder);
    // An interruption then leaves a whole folder or none, and never a key that has lost its records.
    const erased = `${folder}.erased`;
    try {
        await fs.rm(erased, { recursive: true, force: true });
        await fs.rename(folder, erased);
    } finally {
        await release();
    }
    await fs.rm(erased, { recursive: true });
    await syncFolder(parent);
}

/**
 * @param {string} folder
 * @param {string} workplace The subfolder that exists while this program owns the folder.
 * @param {string} name
 * @param {Uint8Array} content
 */
async function write(folder, workplace, name, content) {
    const temporary = join(workplace, "next");
    try {
        const file = await fs.open(temporary, "w", 0o600);
        try {
            await file.writeFile(Buffer.concat([checksum(content), content]));
            await file.sync();
        } finally {
            await file.close();
        }
        await fs.rename(temporary, join(folder, name));
    } catch (error) {
        const isTakenOver = /** @type {any} */ (error).code === "ENOENT" && (await fs.stat(folder));
        throw isTakenOver ? inUse(folder) : error;
    }
    await syncFolder(folder);
}

/** @param {string} path */
async function read(path) {
    const bytes = await fs.readFile(path);
    const content = new Uint8Array(bytes.subarray(CHECKSUM_LENGTH));
    if (!checksum(content).equals(bytes.subarray(0, CHECKSUM_LENGTH)))
        throw damaged(path, "does not match its checksum");
    return content;
}

/** @param {string} path */
async function syncFolder(path) {
    // Windows cannot open a folder.
    if (process.platform === "win32") return;
    const folder = await fs.open(path);
    await folder.sync().finally(() => folder.close());
}

/** @param {string | Uint8Array} content */
function checksum(content) {
    return createHash("sha256").update(content).digest();
}

/**
 * @param {string} path
 * @param {string} problem
 */
function damaged(path, problem) {
    return new MeshError("store-damaged", `${path} ${problem}; move its folder away to join as a new node`);
}
