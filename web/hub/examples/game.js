// Four in a row: the moves are a log, and the board is derived from it.
import { element, find } from "../common/dom.js";
import { enter, listPeers, nameOf } from "../common/page.js";
import { COLUMNS, isLegal, replay, ROWS } from "./four-in-a-row.js";

const room = await enter();
const moves = room.channel("game").log("moves");
let game = replay([]);
listPeers(room, find("peers"));

const buttons = Array.from({ length: COLUMNS }, (_, column) => {
    const button = element("button");
    button.onclick = () => moves.append({ round: game.round, turn: game.turn, column });
    return button;
});
find("columns").append(...buttons);
find("restart").onclick = () => moves.append({ round: game.round, restart: true });

function describe() {
    const { players, turn, line } = game;
    const [next, previous] = [players[turn % 2], players[(turn + 1) % 2]];
    if (line.length > 0) return previous === room.id ? "You win" : `${nameOf(room, previous)} wins`;
    if (turn === COLUMNS * ROWS) return "A draw";
    if (next) return next === room.id ? "Your move" : `Waiting for ${nameOf(room, next)}`;
    return previous === room.id || room.role === "reader"
        ? "Waiting for a player in another tab"
        : "Drop a disc to play";
}

function draw() {
    find("state").textContent = describe();
    const seats = [0, 1].map((seat) => (game.players[seat] ? nameOf(room, game.players[seat]) : "free seat"));
    find("players").replaceChildren(...seats.map((name, seat) => element("bdi", { class: `tag seat${seat}` }, name)));
    for (const [column, button] of buttons.entries()) {
        const discs = game.columns[column];
        const cells = Array.from({ length: ROWS }, (_, row) => {
            const isWinning = game.line.some(([x, y]) => x === column && y === row);
            const mark = isWinning ? "winning" : column === game.last && row === discs.length - 1 ? "last" : "";
            return element("i", { class: row < discs.length ? `seat${discs[row]} ${mark}` : undefined });
        });
        button.replaceChildren(...cells);
        button.disabled = room.role === "reader" || !isLegal(game, room.id, column);
        button.setAttribute("aria-label", [`column ${column + 1}`, ...discs.map((seat) => seats[seat])].join(", "));
    }
}

moves.watch((entries) => {
    game = replay(entries);
    draw();
});
room.on("peers", draw);
