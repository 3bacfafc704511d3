// A Node.js process that stands for a tab, and performs the calls of a story.
import { createRequire } from "node:module";
import { Application } from "./application.js";
import { RTCPeerConnection, setDown, TextArea } from "./stand-ins.js";

const WebSocket = createRequire(import.meta.url)("/usr/share/nodejs/ws");
const library = await import(process.env.MESH_LIBRARY);
const now = Date.now;
let application;

const commands = {
    setDown,
    setClock: (offset) => void (Date.now = () => now() + offset),
    open(folder) {
        const join = (link, options) => library.join(link, { ...options, folder, RTCPeerConnection, WebSocket });
        application = new Application({ ...library, join }, new TextArea());
    },
};

process.on("message", async ([method, ...args]) => {
    try {
        process.send({ value: await (commands[method] ?? application[method].bind(application))(...args) });
    } catch (error) {
        process.send({ error: { message: error.stack, code: error.code } });
    }
});
process.send({});
