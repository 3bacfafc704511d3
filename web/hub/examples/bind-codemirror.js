// Binds CodeMirror 5 to a shared text, with nothing but the library's documented API.

/**
 * The editor needs the options `lineSeparator: "\n"`, so that its indices are the text's, and `undoDepth: 0`.
 * @param {any} editor
 * @param {import("../../library/index.js").SharedText} text One that is loaded.
 * @param {import("../../library/index.js").Room} room
 */
export function bindCodeMirror(editor, text, room) {
    const history = text.history();
    const at = (/** @type {number} */ index) => editor.posFromIndex(index);
    let isTyping = false;

    editor.setValue(text.value);
    editor.on("beforeChange", (/** @type {unknown} */ _, /** @type {any} */ { from, to, text: lines, origin }) => {
        if (origin === "shared") return;
        const [start, end] = [editor.indexFromPos(from), editor.indexFromPos(to)];
        isTyping = true;
        text.replace(start, end - start, lines.join("\n")).catch((error) => {
            if (editor.getValue() !== text.value)
                editor.replaceRange(text.value, at(0), at(editor.getValue().length), "shared");
            throw error;
        });
        isTyping = false;
    });
    text.watch((value, change) => {
        if (isTyping) return;
        const { index, removed, inserted } = change ?? { index: 0, removed: editor.getValue().length, inserted: value };
        if (!change && value === editor.getValue()) return;
        const caret = editor.somethingSelected() ? undefined : editor.indexFromPos(editor.getCursor());
        editor.replaceRange(inserted, at(index), at(index + removed), "shared");
        // CodeMirror would put the caret after a peer's text, which mixes the words of two people who type there.
        if (caret === index) editor.setCursor(at(index), undefined, { scroll: false });
    });

    /** @param {"undo" | "redo"} step */
    const revert = (step) => () => {
        const caret = editor.isReadOnly() ? undefined : history[step]();
        if (caret !== undefined) editor.setCursor(at(caret));
    };
    Object.assign(editor, { undo: revert("undo"), redo: revert("redo") });
    const showStatus = () => editor.setOption("readOnly", room.status.closed || room.role === "reader");
    room.on("status", showStatus);
    showStatus();
}
