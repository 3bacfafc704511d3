// Child processes and temporary folders that do not outlive the tests.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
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

    /** The threads of the process group by id, with their names and their processor times in milliseconds. */
    threads() {
        const threads = new Map();
        for (const id of readdirSync("/proc").filter(Number)) {
            try {
                if (
                    Number(readFileSync(`/proc/${id}/stat`, "utf8").match(/.*\) \S \d+ (\d+)/s)[1]) !== this.process.pid
                )
                    continue;
                for (const thread of readdirSync(`/proc/${id}/task`)) {
                    const read = (file) => readFileSync(`/proc/${id}/task/${thread}/${file}`, "utf8").trim();
                    threads.set(thread, { name: read("comm"), time: parseInt(read("schedstat")) / 1e6 });
                }
            } catch (error) {
                // It has ended meanwhile.
                if (error.code !== "ENOENT" && error.code !== "ESRCH") throw error;
            }
        }
        return threads;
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
