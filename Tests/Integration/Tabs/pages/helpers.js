// Loaded by every page of the tests. The driver's scripts cannot import modules in all browsers, so they call `load`.
window.load = (name) => import(name);

window.uncaught = [];
addEventListener("error", (event) =>
    window.uncaught.push(event.error?.stack ? `${event.message} ${event.error.stack}` : event.message),
);
addEventListener("unhandledrejection", ({ reason }) => window.uncaught.push(`${reason?.message} ${reason?.stack}`));

/** Joins as `window.room`, and lists its events in `window.events`. */
window.enter = async (link, { entry = "mesh-room", ...options }) => {
    const room = await (await import(entry)).join(link, options);
    const events = { join: [], leave: [], error: [], message: [] };
    room.on("join", (peer) => events.join.push(peer.id)).on("leave", (peer) => events.leave.push(peer.id));
    room.on("error", ({ code, message }) => events.error.push({ code, message }));
    if (room.send) room.on("message", (data, from) => events.message.push([data, from]));
    Object.assign(window, { room, events });
    return room.id;
};

/** Resolves to the code of the error with which a function fails. */
window.codeOf = async (action) => {
    try {
        await action();
    } catch (error) {
        return error.name === "MeshError" && error.message ? error.code : String(error);
    }
    return "no error";
};

/** The library's peer connections, whose statistics prove that media was decoded. */
window.connections = [];
window.RTCPeerConnection = class extends (window.RTCPeerConnection ?? Object) {
    constructor(configuration) {
        super(configuration);
        window.connections.push(this);
    }
};
