// Child processes and temporary folders that do not outlive the tests.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "./wait.js";

const running = new Set();
const folders = [];

process.on("exit", () => {
    for (const child of running) child.signal("SIGKILL");
    for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

export function temporaryFolder() {
    folders.push(mkdtempSync(join(tmpdir(), "mesh-tabs-")));
    return folders.at(-1);
}

/** A program in its own process group, with everything that it has printed. */
export class Child {
    output = "";

    constructor(program, args, options = {}) {
        this.name = program;
        this.process = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"], detached: true, ...options });
        this.process.on("error", (error) => (this.output += error.message));
        for (const stream of [this.process.stdout, this.process.stderr])
            stream.on("data", (text) => (this.output += text));
        running.add(this);
        this.ended = once(this.process, "exit")
            .catch(() => {})
            .then(() => running.delete(this));
    }

    /** Waits for output that matches, and returns the first group. */
    async prints(pattern) {
        const match = await until(() => {
            if (!running.has(this) && !pattern.test(this.output))
                throw new Error(`${this.name} ended:\n${this.output}`);
            return this.output.match(pattern);
        }, `${this.name} prints ${pattern}`);
        return match[1];
    }

    signal(name) {
        if (!running.has(this) || !this.process.pid) return;
        try {
            process.kill(-this.process.pid, name);
        } catch (error) {
            if (error.code !== "ESRCH") throw error;
        }
    }

    async kill() {
        this.signal("SIGKILL");
        await this.ended;
    }
}
