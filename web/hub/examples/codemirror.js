// The shared editor's document in CodeMirror, with everybody's cursor and selection.
import { element, find, hueOf } from "../common/dom.js";
import { enter, listPeers, nameOf } from "../common/page.js";
import { bindCodeMirror } from "./bind-codemirror.js";
import { shareSelections } from "./selections.js";

const room = await enter();
const channel = room.channel("editor");
const text = channel.text("document");
listPeers(room, find("peers"));
await text.ready;

const { CodeMirror } = /** @type {any} */ (window);
if (CodeMirror) {
    find("sheet").replaceChildren();
    const editor = CodeMirror(find("sheet"), { lineSeparator: "\n", undoDepth: 0, lineNumbers: true, autofocus: true });
    bindCodeMirror(editor, text, room);

    /** @type {{ clear(): void }[]} */
    let marks = [];
    const selections = shareSelections(channel, text, () => {
        for (const mark of marks) mark.clear();
        marks = selections.list().flatMap(({ id, anchor, caret }) => {
            const [start, end] = [anchor, caret].sort((a, b) => a - b).map((index) => editor.posFromIndex(index));
            const widget = element("span", { class: "cursor", hue: hueOf(id), "data-name": nameOf(room, id) });
            return [
                editor.markText(start, end, { className: "selected" }),
                editor.setBookmark(editor.posFromIndex(caret), { widget }),
            ];
        });
    });
    editor.on("cursorActivity", () =>
        selections.publish(["anchor", "head"].map((end) => editor.indexFromPos(editor.getCursor(end)))),
    );
}
