import { differingRange, splitsCharacter } from "./diff.js";
import { History } from "./history.js";
import { compose, fromSplices, movedIndex, toSplices, transform } from "./operations.js";

/** @typedef {HTMLTextAreaElement | HTMLInputElement} Field */

/**
 * What stops the binding of each field, so that it never has two.
 * @type {WeakMap<Field, () => void>}
 */
const bindings = new WeakMap();

/**
 * Keeps a text field and a shared text equal, and returns a function that stops it.
 * @param {import("./sequences.js").SharedText} text
 * @param {import("./sequences.js").Editor} editor
 * @param {Field} field
 */
export function bindField(text, editor, field) {
    bindings.get(field)?.();
    // A field drops or changes line ends, which would shift its indices. Each is shown as one other character.
    const hidden = field.tagName === "TEXTAREA" ? /\r/g : /[\r\n]/g;
    const displayed = (/** @type {string} */ value) => value.replace(hidden, " ");
    const wasReadOnly = field.readOnly;
    /**
     * What ends the binding; empty once that has happened.
     * @type {(() => void)[]}
     */
    const releases = [];
    /**
     * The text that the field has shown before the user's latest input; `undefined` until it is loaded.
     * @type {string | undefined}
     */
    let base;
    /**
     * Changing a field aborts the composition of an input method, so other changes are shown only when it ends.
     * @type {import("./operations.js").Operation | undefined}
     */
    let postponed;
    /**
     * The selection that the next input replaces.
     * @type {number[] | undefined}
     */
    let replaced;
    let compositionCount = 0;
    const history = new History(editor, field, () => (postponed ? compositionCount : 0));

    const selection = () => [field.selectionStart ?? 0, field.selectionEnd ?? 0];

    function showText() {
        [base, postponed] = [displayed(text.value), undefined];
        if (field.value !== base) field.value = base;
    }

    /** @param {import("./operations.js").Splice} change */
    function showChange({ index, removed, inserted }) {
        const [[start, end], direction] = [selection(), field.selectionDirection];
        const moved = (/** @type {number} */ place) => movedIndex(place, index, removed, inserted.length);
        // A selection never grows at its ends, or the next key would delete what the user has not selected.
        const first = start < end && start === index ? index + inserted.length : moved(start);
        const last = start < end && end > index && end <= index + removed ? index : moved(end);
        field.setRangeText(displayed(inserted), index, index + removed);
        field.setSelectionRange(first, Math.max(first, last), direction ?? undefined);
    }

    function storeInput() {
        if (base === undefined) return;
        const change = typedRange(base, field.value, field.selectionEnd ?? undefined, replaced);
        // Against a peer's insertion at the same index, new text stays at the caret, and a replacement at the old text.
        const [typed, isFirst] = [fromSplices([change]), change.removed === 0];
        const splices = toSplices(transform(typed, postponed ?? [], isFirst));
        [base, postponed, replaced] = [field.value, postponed && transform(postponed, typed, !isFirst), undefined];
        editor.apply(splices, field).catch((error) => {
            if (releases.length > 0) showText();
            editor.host.report(error);
        });
    }

    /** Browsers do not always report the end of a composition, for example if a script has moved the field. */
    function endComposition() {
        if (!postponed) return;
        storeInput();
        for (const change of toSplices(postponed)) showChange(change);
        [base, postponed] = [field.value, undefined];
    }

    /** @param {boolean} isRedo */
    function revert(isRedo) {
        if (postponed || field.readOnly) return;
        const caret = isRedo ? history.redo() : history.undo();
        if (caret !== undefined) field.setSelectionRange(caret, caret);
    }

    field.readOnly = true;
    const unwatch = text.watch(() => {
        unwatch();
        field.readOnly = wasReadOnly;
        showText();
    });
    const unfollow = editor.follow((change, _, origin) => {
        if (base === undefined || origin === field) return;
        replaced = undefined;
        if (postponed) return void (postponed = compose(postponed, fromSplices([change])));
        // A script may have assigned to the field.
        if (field.value !== base) field.value = base;
        showChange(change);
        base = field.value;
    });

    /** @type {(target: EventTarget | null, type: string, listener: (event: any) => void, capture?: true) => void} */
    const listen = (target, type, listener, capture) => {
        target?.addEventListener(type, listener, capture);
        releases.push(() => target?.removeEventListener(type, listener, capture));
    };
    // The browser's own history knows nothing of other writers.
    listen(field, "keydown", (event) => {
        const isRedo = isRedoKey(event);
        if (isRedo !== undefined && !event.defaultPrevented) (event.preventDefault(), revert(isRedo));
    });
    listen(field, "beforeinput", (event) => {
        // An input method selects the word that it changes, although the user has not.
        if (!event.isComposing) replaced = event.inputType === "insertFromDrop" ? undefined : selection();
        if (!event.inputType?.startsWith("history") || !event.cancelable) return;
        event.preventDefault();
        revert(event.inputType === "historyRedo");
    });
    listen(field, "input", (event) => {
        if (event.inputType?.startsWith("history")) return (showText(), revert(event.inputType === "historyRedo"));
        storeInput();
        if (event.isComposing === false) endComposition();
    });
    listen(field, "compositionstart", () => {
        compositionCount += 1;
        if (base !== undefined) [postponed, replaced] = [postponed ?? [], selection()];
    });
    for (const type of ["compositionend", "blur"]) listen(field, type, endComposition);
    // A reset fires no input event, so the next keystroke would replace the text of all peers.
    const onReset = (/** @type {Event} */ { target }) => {
        if (target !== field.form) return;
        endComposition();
        field.defaultValue = displayed(text.value);
    };
    for (const root of [field.ownerDocument, field.form]) listen(root, "reset", onReset, true);

    function end() {
        if (releases.length === 0) return;
        endComposition();
        for (const release of releases.splice(0)) release();
        // What is typed from now on would be lost.
        field.readOnly = true;
    }

    function stop() {
        if (bindings.get(field) !== stop) return;
        end();
        bindings.delete(field);
        field.readOnly = wasReadOnly;
    }

    releases.push(unwatch, unfollow, history.stop, editor.host.handle("leaving", end));
    bindings.set(field, stop);
    if (editor.host.isLeaving) end();
    return stop;
}

/**
 * Returns what an input has changed. All of a selection is replaced, even if the new text begins or ends alike.
 * @param {string} before
 * @param {string} after
 * @param {number | undefined} caret
 * @param {number[]} selection The one before the input, if that is known.
 */
function typedRange(before, after, caret, [start, end] = [0, 0]) {
    const rest = before.slice(end);
    const isReplaced =
        start < end &&
        after !== before &&
        caret !== undefined &&
        caret >= start &&
        after.slice(caret) === rest &&
        after.startsWith(before.slice(0, start)) &&
        ![start, end].some((index) => splitsCharacter(before, index));
    return isReplaced
        ? { index: start, removed: end - start, inserted: after.slice(start, caret) }
        : differingRange(before, after, caret);
}

/**
 * Returns `undefined` unless the keys ask for an undo or a redo.
 * @param {KeyboardEvent} event
 */
function isRedoKey({ key = "", code = "", ctrlKey, metaKey, altKey, shiftKey }) {
    // With a layout that has no Latin letters, the place of the key counts.
    const letter = (/^[a-z]$/i.test(key) ? key : /^\p{L}$/u.test(key) ? code.replace("Key", "") : "").toLowerCase();
    if (altKey || !(ctrlKey || metaKey)) return undefined;
    return letter === "z" ? Boolean(shiftKey) : letter === "y" && ctrlKey && !shiftKey ? true : undefined;
}
