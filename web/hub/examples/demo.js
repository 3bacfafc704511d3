// The page of the link that `mesh hub` prints: a map, a counter and a key of the shared state.
import { count, element, find, hueOf } from "../common/dom.js";
import { enter, listPeers, withoutName } from "../common/page.js";

const [COLUMNS, ROWS] = [18, 11];

const room = await enter();
const channel = room.channel("demo");
listPeers(room, find("peers"));
find("second", HTMLAnchorElement).href = withoutName(location.href);

function greet() {
    const others = room.peers.length;
    find("greeting").textContent = others
        ? `You share this page with ${count(others, "peer")}`
        : "Open this link in a second tab";
}
room.on("peers", greet);
greet();

const counter = channel.counter("counter");
counter.watch((value) => (find("count").textContent = String(value)));
find("plus").onclick = () => counter.add(1);
find("minus").onclick = () => counter.add(-1);

const note = find("note", HTMLInputElement);
note.oninput = () => room.state.set("note", note.value);
room.state.watch("note", (value) => {
    const text = typeof value === "string" ? value : "";
    if (note.value !== text) note.value = text;
});

// Each key is the number of a cell, and its value is the painter's id.
const board = channel.map("board");
let isErasing = false;

/** @param {string} key */
function paint(key) {
    if (isErasing) return board.has(key) && board.delete(key);
    return board.get(key) !== room.id && board.set(key, room.id);
}

const cells = Array.from({ length: COLUMNS * ROWS }, (_, index) => {
    const key = String(index);
    const cell = element("button", {
        "aria-label": `row ${1 + Math.floor(index / COLUMNS)}, column ${1 + (index % COLUMNS)}`,
    });
    const toggle = () => {
        isErasing = board.get(key) === room.id;
        return paint(key);
    };
    cell.disabled = room.role === "reader";
    cell.onpointerdown = (event) => {
        // A finger would otherwise stay bound to the first cell.
        if (cell.hasPointerCapture(event.pointerId)) cell.releasePointerCapture(event.pointerId);
        if (!cell.disabled) toggle();
    };
    cell.onpointerenter = (event) => void (event.buttons === 1 && !cell.disabled && paint(key));
    // A click without a pointer comes from the keyboard.
    cell.onclick = (event) => void (event.detail === 0 && toggle());
    return cell;
});
find("board").append(...cells);
find("clear").onclick = () => Promise.all(board.keys().map((key) => board.delete(key)));
board.watch((painters) => {
    for (const [index, cell] of cells.entries()) {
        const painter = painters[index];
        const isPainted = typeof painter === "string";
        cell.setAttribute("aria-pressed", String(isPainted));
        if (isPainted) cell.style.setProperty("--hue", String(hueOf(painter)));
    }
});
