// What all pages share: joining the room of the link, the header, the list of peers, and error messages.
import { join, MeshError } from "../../library/index.js";
import { count, element, hueOf, hues, shorten } from "./dom.js";

/** @typedef {import("../../library/index.js").Room} Room */

const PAGES = {
    "./": "Demo",
    "chat.html": "Chat",
    "editor.html": "Editor",
    "game.html": "Game",
    "call.html": "Call",
    "live.html": "Live",
};
const ANIMALS = "Badger Crane Finch Fox Gecko Hare Heron Ibis Koala Lynx Mole Newt Otter Owl Seal Wren".split(" ");

/** The parameters of the link. */
export const parameters = new URLSearchParams(location.hash.slice(1));

const alerts = element("div", { class: "alerts", role: "status" });

/**
 * Joins the room and shows the page. If that fails, it shows the cause instead, and never resolves.
 * @param {string} [defaultName] The name for peers to show, unless the link has `&name=`.
 * @returns {Promise<Room>}
 */
export async function enter(defaultName) {
    const links = Object.entries(PAGES).map(([page, title]) => {
        const isCurrent = new URL(page, location.href).pathname === location.pathname.replace(/index\.html$/, "");
        return element("a", { href: page + location.hash, "aria-current": isCurrent ? "page" : undefined }, title);
    });
    const header = element("header", {}, element("h1", {}, "Mesh"), element("nav", {}, ...links));
    document.body.prepend(header, alerts);
    addEventListener("hashchange", () => location.reload());
    addEventListener("unhandledrejection", (event) => report(event.reason));
    if (!location.hash) {
        return stop(
            "This address names no room",
            "Open the link that mesh hub has printed, or create a room.",
            newRoom(),
        );
    }
    try {
        const room = await join(location.href, { name: parameters.get("name") ?? defaultName ?? randomName() });
        hues.present = () => [room, ...room.peers].map(({ id }) => id);
        header.append(...describeRoom(room));
        room.on("error", (error, peer) => report(error, typeof peer === "string" ? nameOf(room, peer) : undefined));
        if (room.role === "reader")
            for (const control of document.querySelectorAll(".writes")) control.setAttribute("disabled", "");
        document.querySelector("main")?.removeAttribute("hidden");
        return room;
    } catch (error) {
        return stop("The room cannot be joined", explain(error));
    }
}

/**
 * @param {string} title
 * @param {string} text
 * @param {Node} [action]
 * @returns {Promise<never>}
 */
function stop(title, text, action) {
    document.querySelector("main")?.remove();
    document.body.append(
        element("main", { class: "stopped", role: "alert" }, element("h2", {}, title), element("p", {}, text), action),
    );
    return new Promise(() => {});
}

function newRoom() {
    const digits = Array.from(crypto.getRandomValues(new Uint8Array(36)), (byte) =>
        byte.toString(16).padStart(2, "0"),
    ).join("");
    const href = `#room=demo-${digits.slice(0, 8)}&secret=${digits.slice(8)}`;
    return element("a", { class: "button primary", href }, "Create a room");
}

/** A name that the tab keeps across pages. */
function randomName() {
    const random = `${ANIMALS[Math.floor(Math.random() * ANIMALS.length)]} ${10 + Math.floor(Math.random() * 90)}`;
    try {
        sessionStorage.name ??= random;
        return String(sessionStorage.name);
    } catch {
        // The browser blocks storage, which `join` reports.
        return random;
    }
}

/** @param {Room} room */
function describeRoom(room) {
    const status = element("span", { id: "status", class: "badge" });
    const showStatus = () => {
        const { hub, closed, problem } = room.status;
        const hubState =
            hub === "offline" ? " · hub offline" : hub === "connecting" ? " · connecting to the hub" : "";
        status.textContent = closed ? "closed" : count(room.peers.length, "peer") + hubState;
        status.dataset.state = closed ? "closed" : hub;
        status.title = problem?.message ?? "";
    };
    room.on("status", showStatus).on("peers", showStatus);
    showStatus();
    const invite = element("button", {}, "Invite");
    invite.onclick = async () => offerLink("This link admits others for a day:", await room.invite());
    return [
        element("span", { class: "room" }, parameters.get("room") ?? ""),
        status,
        room.role === "reader" ? element("span", { class: "badge" }, "read-only") : invite,
        tag(room.id, room.name),
    ];
}

/**
 * Shows a link for the user to copy.
 * @param {string} text
 * @param {string} link
 */
export function offerLink(text, link) {
    const field = element("input", { readonly: "", value: withoutName(link), "aria-label": "Link" });
    show(element("div", { class: "offer" }, element("p", {}, text), field));
    field.select();
}

/** @param {string} link */
export function withoutName(link) {
    return link.replace(/&name=[^&]*/g, "");
}

/** @param {unknown} error */
function explain(error) {
    if (error instanceof MeshError) return `${error.message} (${error.code})`;
    return error instanceof Error ? error.message : String(error);
}

/**
 * @param {unknown} error
 * @param {string} [subject]
 */
function report(error, subject) {
    const text = (subject ? `${subject}: ` : "") + explain(error);
    if ([...alerts.children].some((alert) => alert.firstChild?.textContent === text)) return;
    show(element("div", { class: "error" }, element("p", {}, text)));
}

/** @param {HTMLElement} alert */
function show(alert) {
    const dismiss = element("button", { "aria-label": "Dismiss" }, "×");
    dismiss.onclick = () => alert.remove();
    alert.append(dismiss);
    alerts.append(alert);
    if (alerts.children.length > 3) alerts.firstChild?.remove();
}

/** The names of peers, which are kept after they have left. */
const names = new Map();

/**
 * @param {Room} room
 * @param {string} id
 * @returns {string}
 */
export function nameOf(room, id) {
    const name = id === room.id ? room.name : room.peer(id)?.name;
    // A peer without a name of its own goes by its id.
    if (name && name !== id) names.set(id, shorten(name, 24));
    return names.get(id) ?? shorten(id, 8);
}

/**
 * A peer's name, with a dot in its colour.
 * @param {string} id
 * @param {string} name
 */
export function tag(id, name) {
    return element("bdi", { class: "tag", hue: hueOf(id), title: id }, shorten(name, 24));
}

/**
 * Keeps a list equal to this tab and its peers.
 * @param {Room} room
 * @param {HTMLElement} list
 */
export function listPeers(room, list) {
    /** @type {(id: string, note: string) => HTMLElement} */
    const item = (id, note) => element("li", {}, tag(id, nameOf(room, id)), element("small", {}, shorten(note, 20)));
    const showPeers = () =>
        list.replaceChildren(
            item(room.id, "you"),
            ...room.peers.map((peer) => item(peer.id, peer.browser ?? peer.kind)),
        );
    room.on("peers", showPeers);
    showPeers();
}
