// Node.js has no WebRTC, and its implementations are only on npm. This one performs each call in a Chromium page. Like
// some of them, it has no statistics and no access to certificates.
import { once } from "node:events";
import { WebSocket } from "./browsers.js";

/** Runs in the page. */
function perform(url) {
    const [socket, objects] = [new window.WebSocket(url), new Map()];
    const tell = (...message) => socket.send(JSON.stringify(message));
    socket.onmessage = async ({ data }) => {
        const [id, method, args, reply] = JSON.parse(data);
        if (method === "create") {
            const rtc = new RTCPeerConnection(...args);
            rtc.onicecandidate = ({ candidate }) => tell(id, {}, "onicecandidate", { candidate });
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

/** Returns a class like `RTCPeerConnection`. */
export async function remoteRTCPeerConnection(t) {
    const server = new WebSocket.Server({ host: "127.0.0.1", port: 0 });
    await once(server, "listening");
    const connected = once(server, "connection");
    await (await t.page("chromium")).run(perform, `ws://127.0.0.1:${server.address().port}`);
    const [socket] = await connected;
    t.defer(() => (socket.terminate(), server.close()));

    const objects = [];
    const register = (object) => objects.push(object) - 1;
    const tell = (...message) => socket.send(JSON.stringify(message), () => {});
    const call = (id, method, ...args) =>
        new Promise((resolve, reject) => tell(id, method, args, register({ resolve, reject })));
    socket.on("message", (text) => {
        const [id, fields, handler, event] = JSON.parse(text);
        Object.assign(objects[id], fields)[handler]?.(event);
    });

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
