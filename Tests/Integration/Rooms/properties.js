// Runs the seeds of idioms.js, sizes.js or costs.js, with all nodes in this process and without a hub.
//
//   node properties.js KIND FOLDER FIRST LAST
import { RTCPeerConnection } from "./stand-ins.js";

const [kind, folder, first, last] = process.argv.slice(2);
const { run } = await import(`./${kind}.js`);
const library = await import(process.env.MESH_LIBRARY);

let fail;
// That is how an assignment to an observed object fails.
process.on("unhandledRejection", (error) => fail(error));

for (let seed = Number(first); seed <= Number(last); seed++) {
    const [rooms, steps, counts] = [[], [], {}];
    const note = (name, count = 1) => (counts[name] = (counts[name] ?? 0) + count);
    const join = async (profile, { join: joinRoom } = library) => {
        const options = { folder: `${folder}/${profile}`, signalling: "manual", trickle: true, RTCPeerConnection };
        rooms.push(await joinRoom(`http://localhost/#room=${kind}${seed}&secret=${"0".repeat(64)}`, options));
        return rooms.at(-1);
    };
    const failure = await new Promise((resolve) => run(seed, { join, steps, note }).then(resolve, (fail = resolve)));
    await Promise.allSettled(rooms.map((room) => room.leave()));
    const error = failure && `${failure.name === "MeshError" ? `${failure.code}: ` : ""}${failure.message}`;
    console.log(JSON.stringify({ seed, error, steps: error && steps, counts }));
}
process.exit(0);
