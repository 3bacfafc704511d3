// The rules of the game. Every tab folds the same log, so all agree without a referee, and skip the same illegal moves.

export const [COLUMNS, ROWS] = [7, 6];

/**
 * @typedef {object} Game
 * @property {number} round
 * @property {number} turn The number of moves so far.
 * @property {string[]} players The authors of the first two moves.
 * @property {number[][]} columns The seat of each disc, from the bottom.
 * @property {number} last The column of the last move.
 * @property {number[][]} line The column and row of the winning discs.
 */

/**
 * @param {number} round
 * @returns {Game}
 */
function start(round) {
    return { round, turn: 0, players: [], columns: Array.from({ length: COLUMNS }, () => []), last: -1, line: [] };
}

/**
 * @param {Game} game
 * @param {string} author
 * @param {number} column
 */
export function isLegal({ players, turn, columns, line }, author, column) {
    const isSeated = turn < 2 ? !players.includes(author) : players[turn % 2] === author;
    return isSeated && line.length === 0 && Number.isInteger(column) && columns[column]?.length < ROWS;
}

/**
 * @param {number[][]} columns
 * @param {number} column Where a disc has just been dropped.
 */
function winningLine(columns, column) {
    const row = columns[column].length - 1;
    for (const [right, up] of [
        [1, 0],
        [0, 1],
        [1, 1],
        [1, -1],
    ]) {
        const line = [[column, row]];
        for (const sign of [1, -1]) {
            let [x, y] = [column + sign * right, row + sign * up];
            for (; columns[x]?.[y] === columns[column][row]; x += sign * right, y += sign * up) line.push([x, y]);
        }
        if (line.length >= 4) return line;
    }
    return [];
}

/**
 * An entry is `{ round, turn, column }` or `{ round, restart: true }`. Of concurrent moves, the log's first one counts.
 * @param {readonly { author: string, value: unknown }[]} entries
 */
export function replay(entries) {
    let game = start(0);
    for (const { author, value } of entries) {
        const { round, turn, column, restart } = Object(value);
        if (round !== game.round) continue;
        if (restart) {
            game = start(round + 1);
        } else if (turn === game.turn && isLegal(game, author, column)) {
            game.players[turn % 2] = author;
            game.columns[column].push(turn % 2);
            Object.assign(game, { turn: turn + 1, last: column, line: winningLine(game.columns, column) });
        }
    }
    return game;
}
