// A chat: a log holds the messages, and presence tells who is typing.
import { element, find } from "../common/dom.js";
import { enter, listPeers, nameOf, tag } from "../common/page.js";

/** @typedef {import("../../library/index.js").LogEntry} LogEntry */

const SHOWN = 300;

const room = await enter();
const channel = room.channel("chat");
const log = channel.log("messages");
const [list, draft] = [find("messages"), find("draft", HTMLInputElement)];
listPeers(room, find("peers"));

/**
 * The author and its signature are checked, but the value is whatever that peer has written.
 * @param {LogEntry} entry
 * @param {LogEntry | undefined} previous
 */
function render({ author, time, value }, previous) {
    const { name, text } = Object(value);
    const continues = previous?.author === author && time - previous.time < 300_000;
    const clock = new Date(time).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" });
    const sender = tag(author, typeof name === "string" ? name : nameOf(room, author));
    const header = !continues && element("header", {}, sender, element("small", {}, clock));
    return element(
        "li",
        {},
        header,
        element("p", { dir: "auto" }, typeof text === "string" ? text : JSON.stringify(value)),
    );
}

log.watch((entries) => {
    const isAtEnd = list.scrollHeight - list.scrollTop - list.clientHeight < 40;
    const shown = entries.slice(-SHOWN);
    list.replaceChildren(...shown.map((entry, index) => render(entry, shown[index - 1])));
    if (isAtEnd) list.scrollTop = list.scrollHeight;
});

channel.presence.watch((peers) => {
    const names = Object.keys(peers).flatMap((id) => (peers[id] === "typing" ? [nameOf(room, id)] : []));
    find("typing").textContent = names.length ? `${names.join(", ")} ${names.length > 1 ? "are" : "is"} typing…` : "";
});
draft.oninput = () => channel.presence.set(draft.value ? "typing" : null);

find("composer").onsubmit = async (event) => {
    event.preventDefault();
    const text = draft.value.trim();
    if (!text) return;
    draft.value = "";
    try {
        await log.append({ name: room.name, text });
    } catch (error) {
        draft.value ||= text;
        throw error;
    }
    list.scrollTop = list.scrollHeight;
    await channel.presence.set(null);
};
draft.focus();
