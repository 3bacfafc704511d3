// A shared editor: a text CRDT holds the document, and presence carries each peer's selection.
import { element, find, hueOf } from "../common/dom.js";
import { enter, listPeers, nameOf } from "../common/page.js";
import { shareSelections } from "./selections.js";

const room = await enter();
const channel = room.channel("editor");
const text = channel.text("document");
const field = find("text", HTMLTextAreaElement);
listPeers(room, find("peers"));
text.bind(field);

const selections = shareSelections(channel, text, drawSelections);

function publishSelection() {
    const range = [field.selectionStart, field.selectionEnd];
    if (field.selectionDirection === "backward") range.reverse();
    if (room.role !== "reader") selections.publish(range);
}

/** Repeats the text behind the field, cut at every end of a selection. */
function drawSelections() {
    const content = field.value;
    const ranges = selections.list().map(({ id, anchor, caret }) => {
        const [start, end] = [
            Math.min(anchor, caret, content.length),
            Math.min(Math.max(anchor, caret), content.length),
        ];
        return { id, start, end, caret: Math.min(caret, content.length) };
    });
    const cuts = [...new Set([0, ...ranges.flatMap(({ start, end }) => [start, end])])].sort((a, b) => a - b);
    const parts = cuts.flatMap((cut, index) => {
        const cursors = ranges
            .filter(({ caret }) => caret === cut)
            .map(({ id }) => element("span", { class: "cursor", hue: hueOf(id), "data-name": nameOf(room, id) }));
        const owner = ranges.find(({ start, end }) => start <= cut && cut < end);
        const piece = content.slice(cut, cuts[index + 1]);
        return [...cursors, owner ? element("span", { class: "selected", hue: hueOf(owner.id) }, piece) : piece];
    });
    find("mirror").replaceChildren(...parts, "\n");
}

text.watch(() => {
    drawSelections();
    publishSelection();
});
document.addEventListener("selectionchange", publishSelection);
room.on("peers", drawSelections);
field.focus();
