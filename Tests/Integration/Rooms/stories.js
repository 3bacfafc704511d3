// Runs the stories of a range of seeds, with a hub and a process for each tab.
//
//   node stories.js HUB FOLDER FIRST LAST
import { spawn } from "node:child_process";
import cluster from "node:cluster";
import { once } from "node:events";
import { Story } from "./story.js";

const [program, folder, first, last] = process.argv.slice(2);
// As under a process manager, the tabs are the workers of a cluster.
cluster.setupPrimary({ exec: new URL("tab-process.js", import.meta.url).pathname });
/** The processes whose story has ended; starting one costs as much as a story. */
const idle = [];

async function reply(worker) {
    const [{ value, error }] = await once(worker, "message");
    if (error) throw Object.assign(new Error(error.message), { code: error.code });
    return value;
}

async function open(profile) {
    let worker = idle.pop();
    if (!worker) {
        worker = cluster.fork();
        worker.on("exit", () => worker.emit("message", { error: { message: "the tab has crashed" } }));
        await reply(worker);
    }
    const call = (...message) => (worker.send(message), reply(worker));
    await call("open", `${folder}/${profile}`);
    const close = async (isReused) => {
        if (isReused) return void (await call("setClock", 0), await call("leave"), idle.push(worker));
        worker.process.kill("SIGKILL");
        await once(worker, "exit");
    };
    return { call, close };
}

async function cut(tab) {
    await tab.call("setDown", true);
    return () => tab.call("setDown", false);
}

const hub = spawn(program, ["--listen", "127.0.0.1:3000"], { stdio: ["ignore", "pipe", "ignore"] });
let [printed, link] = ["", undefined];
while (!(link = printed.match(/(http:\S+#\S+)\n/)?.[1])) printed += await once(hub.stdout, "data");

for (let seed = Number(first); seed <= Number(last); seed++) {
    const story = new Story(seed, { link, open, cut, setClock: (tab, offset) => tab.call("setClock", offset) });
    const error = await story
        .run()
        .then(() => story.close())
        .catch((error) => error);
    console.log(
        JSON.stringify({ seed, error: error?.message, steps: error && story.transcript, counts: story.counts }),
    );
    if (!error) continue;
    idle.length = 0;
    // The failed story may still have calls under way, which must not end the next ones.
    for (const worker of Object.values(cluster.workers)) worker.removeAllListeners("exit").process.kill("SIGKILL");
}
for (const child of [hub, ...Object.values(cluster.workers).map((worker) => worker.process)]) child.kill("SIGKILL");
process.exit(0);
