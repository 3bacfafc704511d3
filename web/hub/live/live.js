// The live page: a peer that shows the room, and changes no value. Only the owner's link adds the operator's actions.
import { element, find, shorten } from "../common/dom.js";
import { enter, nameOf, offerLink, parameters, tag } from "../common/page.js";
import { Graph } from "./graph.js";
import { clockCell, drawLanes, duration, row } from "./operations.js";

/** @typedef {import("../../library/index.js").Peer} Peer */

const KEPT = 200;

const room = await enter("Live page");
const graph = new Graph(find("graph", SVGSVGElement));
/** @param {string} id */
const named = (id) => nameOf(room, id);

/** @type {import("./operations.js").Batch[]} */
const batches = [];
let total = 0;
/**
 * The batches on display while it is paused.
 * @type {typeof batches | undefined}
 */
let frozen;

/** This page's links, and those that the peers announce, once each. */
function edges() {
    /** @type {Map<string, import("./graph.js").Edge>} */
    const found = new Map();
    for (const { id, link, neighbours } of room.peers) {
        // Only one end may know that a link is relayed.
        const known = neighbours.filter((other) => room.peer(other.id) || (other.id === room.id && link === "direct"));
        for (const other of [{ id: room.id, link }, ...known]) {
            const key = [id, other.id].sort().join();
            if (found.get(key)?.kind !== "relayed") found.set(key, { from: id, to: other.id, kind: other.link });
        }
    }
    return [...found.values()];
}

/** @param {Peer} peer */
function platform({ browser, kind }) {
    return kind === "node" ? "native node" : shorten(browser ?? "unknown", 20);
}

/**
 * @param {string} id
 * @param {string} runsIn
 * @param {string} role
 * @param {Peer} [peer]
 */
function peerRow(id, runsIn, role, peer) {
    const link = peer?.link === "forwarded" && peer.via ? `via ${named(peer.via)}` : peer?.link;
    const latest = (frozen ?? batches).filter(({ author }) => author === id).pop();
    return element(
        "tr",
        {},
        element(
            "td",
            {},
            tag(id, named(id)),
            id === room.status.leader && element("span", { class: "badge leader" }, "leader"),
        ),
        element("td", {}, runsIn),
        element("td", {}, role),
        element("td", { class: peer?.link }, link),
        latest ? clockCell(latest, batches, named) : element("td"),
        element("td", { class: "number" }, peer?.roundTrip !== undefined && duration(peer.roundTrip)),
    );
}

function showPeers() {
    const { leader } = room.status;
    const [links, peers] = [edges(), [...room.peers].sort((a, b) => (a.id < b.id ? -1 : 1))];
    const vertices = [
        { id: room.id, note: "this page", isNode: false },
        ...peers.map((peer) => ({ id: peer.id, note: platform(peer), isNode: peer.kind === "node" })),
    ];
    graph.show(
        vertices.map((vertex) => ({
            ...vertex,
            name: named(vertex.id),
            isLeader: vertex.id === leader,
            isSelf: vertex.id === room.id,
        })),
        links,
    );
    const [direct, relayed] = ["direct", "relayed"].map((kind) => links.filter((link) => link.kind === kind).length);
    find("summary").textContent =
        `${direct} direct · ${relayed} relayed · ${leader ? `${named(leader)} leads` : "no leader"}`;
    find("peers").replaceChildren(
        peerRow(room.id, "this page", room.role),
        ...peers.flatMap((peer) => {
            const cause = peer.problem && element("td", { colspan: 6 }, shorten(peer.problem.message, 300));
            return [
                peerRow(peer.id, platform(peer), peer.role, peer),
                ...(cause ? [element("tr", { class: "cause" }, cause)] : []),
            ];
        }),
    );
    find("raft").hidden = leader !== undefined || peers.some((peer) => peer.kind === "node");
}

function showOperations() {
    const shown = frozen ?? batches;
    find("total").textContent = total ? total.toLocaleString("en") : "";
    find("quiet").hidden = shown.length > 0;
    find("operations").replaceChildren(
        ...shown
            .slice(-60)
            .reverse()
            .map((batch) => row(batch, shown, named)),
    );
    drawLanes(find("lanes", SVGSVGElement), shown, named);
}

/** @param {readonly import("../../library/index.js").Conflict[]} conflicts */
function showConflicts(conflicts) {
    /** @param {string} text */
    const cell = (text) => element("td", { class: "edit", title: text }, element("code", {}, text));
    const rows = conflicts.slice(0, KEPT).map(({ channel = "state", path, lost }) => {
        const value = lost === undefined ? "a deletion" : JSON.stringify(lost);
        return element("tr", {}, cell([channel, ...path].join("/")), cell(shorten(value, 300)));
    });
    find("lost").hidden = rows.length === 0;
    find("conflicts").replaceChildren(...rows);
}

let isScheduled = false;

/** Draws at most ten times a second, however busy the room is. */
function refresh() {
    if (isScheduled) return;
    isScheduled = true;
    setTimeout(() => {
        isScheduled = false;
        showPeers();
        showOperations();
    }, 100);
}

const channels = (parameters.get("channels") ?? "demo, chat, editor, game").split(",").map((name) => name.trim());
for (const channel of new Set(channels.filter(Boolean))) {
    room.channel(channel).on("operation", ({ author, sequence, stream, keys, kind, time, clock }) => {
        // A stored key names the generation of each object and array on its way.
        const edit = `${[stream, ...keys].join("/").replace(/\/~[[{]\w*[\]}](?=\/)/g, "")} ${kind}`;
        const last = batches[batches.length - 1];
        if (last?.channel === channel && last.author === author && last.sequence === sequence) {
            last.edits.push(edit);
        } else {
            batches.push({ channel, author, sequence, edits: [edit], time, arrival: Date.now(), clock });
            if (batches.length > KEPT) batches.shift();
            total += 1;
            graph.pulse(
                [author, room.peer(author)?.via ?? author, room.id].filter((id, index, ids) => id !== ids[index - 1]),
            );
        }
        refresh();
    });
}

const channelField = find("channels", HTMLInputElement);
channelField.value = channels.join(", ");
find("watch").onsubmit = (event) => {
    event.preventDefault();
    const others = location.hash.split("&").filter((part) => !part.startsWith("channels="));
    location.hash = [...others, `channels=${encodeURIComponent(channelField.value)}`].join("&");
};
find("pause").onclick = () => {
    frozen = frozen ? undefined : [...batches];
    find("pause").setAttribute("aria-pressed", String(frozen !== undefined));
    refresh();
};

// An invitation has a token. Hiding the buttons is a convenience: every peer enforces the role in the pass.
find("operator").hidden = parameters.has("token");
find("read-only").onclick = async () => {
    offerLink("This link shows the room for a day, and cannot change it:", await room.invite({ role: "reader" }));
};
find("raft").onclick = () => room.raft.create();

room.on("peers", refresh).on("status", refresh);
room.conflicts.watch(showConflicts);
addEventListener("resize", refresh);
refresh();
