// Node.js has no WebRTC, and its implementations are only on npm. This one performs each call in a Chromium page. Like
// some of them, it has no statistics and no access to certificates. Pages in WebKitGTK use it too.
import { once } from "node:events";
import { WebSocket } from "./browsers.js";

/** Runs in the page. */
function perform(url) {
    const [socket, objects] = [new window.WebSocket(url), new Map()];
    const tell = (...message) => socket.send(JSON.stringify(message));
    socket.onclose = () => objects.forEach((object) => object.close());
    socket.onmessage = async ({ data }) => {
        const [id, method, args, reply] = JSON.parse(data);
        if (method === "create") {
            const rtc = new RTCPeerConnection(...args);
            rtc.onicecandidate = ({ candidate }) =>
                tell(id, { localDescription: rtc.localDescription }, "onicecandidate", { candidate });
            rtc.onconnectionstatechange = () =>
                tell(id, { connectionState: rtc.connectionState }, "onconnectionstatechange");
            objects.set(id, rtc);
        } else if (method === "createDataChannel") {
            const channel = Object.assign(objects.get(id).createDataChannel(...args), { binaryType: "arraybuffer" });
            for (const name of ["onopen", "onclose"])
                channel[name] = () => tell(reply, { readyState: channel.readyState }, name);
            channel.onmessage = ({ data }) => tell(reply, {}, "onmessage", { data: [...new Uint8Array(data)] });
            objects.set(reply, channel);
        } else if (method === "send") {
            if (objects.get(id).readyState === "open") objects.get(id).send(Uint8Array.from(args));
        } else {
            try {
                tell(reply, {}, "resolve", await objects.get(id)[method](...args));
            } catch (error) {
                tell(reply, {}, "reject", error.message);
            }
        }
    };
}

/** Returns the URL of a server that connects each client to a Chromium page. */
export async function serveRTC(t, page) {
    const server = new WebSocket.Server({ host: "127.0.0.1", port: 0 });
    await once(server, "listening");
    const [url, clients] = [`ws://127.0.0.1:${server.address().port}/`, []];
    const forward = (from, to) =>
        from.on("message", (text) => to.send(String(text), () => {})).on("close", () => to.close());
    server.on("connection", (socket, request) => {
        socket.on("error", () => {});
        if (request.url === "/") return page.run(perform, url + (clients.push(socket) - 1)).catch(() => socket.close());
        const client = clients[request.url.slice(1)];
        forward(client, socket);
        forward(socket, client);
        client.send("ready", () => {});
    });
    t.defer(() => (server.clients.forEach((socket) => socket.terminate()), server.close()));
    return url;
}

/** Returns a class like `RTCPeerConnection`, for Node.js. */
export async function remoteRTCPeerConnection(t) {
    return connectToRTC(new WebSocket(await t.rtcURL()));
}

/** Returns such a class for a new socket to that server. It also runs in pages, and so uses nothing of this module. */
export async function connectToRTC(socket) {
    await new Promise((resolve, reject) => Object.assign(socket, { onmessage: resolve, onclose: reject }));
    const objects = [];
    const register = (object) => objects.push(object) - 1;
    const tell = (...message) => socket.send(JSON.stringify(message), () => {});
    const call = (id, method, ...args) =>
        new Promise((resolve, reject) => tell(id, method, args, register({ resolve, reject })));
    socket.onmessage = ({ data }) => {
        const [id, fields, handler, event] = JSON.parse(data);
        Object.assign(objects[id], fields)[handler]?.(event);
    };

    return class {
        id = register(this);

        constructor(configuration) {
            tell(this.id, "create", [configuration]);
        }

        createDataChannel(...args) {
            const channel = {
                readyState: "connecting",
                send: (bytes) => tell(id, "send", [...bytes]),
                close: () => call(id, "close"),
            };
            const id = register(channel);
            tell(this.id, "createDataChannel", args, id);
            return channel;
        }

        createOffer() {
            return call(this.id, "createOffer");
        }

        createAnswer() {
            return call(this.id, "createAnswer");
        }

        setLocalDescription(description) {
            return call(this.id, "setLocalDescription", (this.localDescription = description));
        }

        setRemoteDescription(description) {
            return call(this.id, "setRemoteDescription", (this.remoteDescription = description));
        }

        addIceCandidate(candidate) {
            return call(this.id, "addIceCandidate", candidate);
        }

        close() {
            call(this.id, "close");
        }
    };
}
