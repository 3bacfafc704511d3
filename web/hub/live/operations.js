// Shows operations with their vector clocks: as a table, and as lanes with the dependencies that the clocks imply.
import { element, hueOf, shape, shorten } from "../common/dom.js";
import { tag } from "../common/page.js";

/**
 * A batch of edits, which is what an author signs and numbers.
 * @typedef {object} Batch
 * @property {string} channel
 * @property {string} author
 * @property {number} sequence
 * @property {string[]} edits
 * @property {number} time By the author's clock, in milliseconds since 1970.
 * @property {number} arrival By this page's clock.
 * @property {Record<string, number>} clock
 */

/** @typedef {(id: string) => string} NameOf */

const [LABEL_WIDTH, STEP, CLOCK_LIMIT] = [128, 30, 5];

/** @param {number} milliseconds */
export function duration(milliseconds) {
    const size = Math.abs(milliseconds);
    if (size < 1000) return `${milliseconds.toFixed(size < 10 && !Number.isInteger(milliseconds) ? 1 : 0)} ms`;
    if (size < 120_000) return `${(milliseconds / 1000).toFixed(1)} s`;
    return size < 7_200_000 ? `${Math.round(milliseconds / 60_000)} min` : `${Math.round(milliseconds / 3_600_000)} h`;
}

/**
 * A clock with an entry for every author that its channel's latest batch knows, so that the rows line up.
 * @param {Batch} batch
 * @param {Batch[]} batches
 * @param {NameOf} nameOf
 */
export function clockCell({ channel, author, sequence, clock }, batches, nameOf) {
    const latest = batches.filter((other) => other.channel === channel).pop();
    const zeros = Object.fromEntries(Object.keys(latest?.clock ?? {}).map((id) => [id, 0]));
    const entries = Object.entries({ ...zeros, ...clock, [author]: sequence }).sort(([a], [b]) => (a < b ? -1 : 1));
    // The author's own entry is always among those shown.
    const own = entries.findIndex(([id]) => id === author);
    const counters = entries
        .filter((_, index) => index === own || index < CLOCK_LIMIT - (own >= CLOCK_LIMIT ? 1 : 0))
        .map(([id, number]) =>
            element("span", { class: id === author ? "own" : undefined, hue: hueOf(id) }, String(number)),
        );
    const title = entries.map(([id, number]) => `${nameOf(id)}: ${number}`).join("\n");
    return element("td", { class: "clock", title }, ...counters, entries.length > CLOCK_LIMIT && "…");
}

/**
 * @param {Batch} batch
 * @param {Batch[]} batches
 * @param {NameOf} nameOf
 */
export function row(batch, batches, nameOf) {
    const { channel, author, edits, time, arrival } = batch;
    const edit = shorten(`${channel}/${[...new Set(edits)].join(", ")}`, 200);
    return element(
        "tr",
        {},
        element("td", { class: "muted" }, new Date(time).toLocaleTimeString("en-GB")),
        element("td", {}, tag(author, nameOf(author))),
        element("td", { class: "edit", title: edit }, element("code", {}, edit)),
        clockCell(batch, batches, nameOf),
        element("td", { class: "number" }, duration(Math.round(arrival - time))),
    );
}

/**
 * Draws the latest batches that fit, in the order of their arrival.
 * @param {SVGSVGElement} svg
 * @param {Batch[]} batches
 * @param {NameOf} nameOf
 */
export function drawLanes(svg, batches, nameOf) {
    const { clientWidth: width = 0, clientHeight: height = 0 } = svg.parentElement ?? {};
    const first = Math.max(0, batches.length - Math.max(1, Math.floor((width - LABEL_WIDTH - 16) / STEP)));
    const shown = batches.slice(first);
    const authors = [...new Set(shown.map(({ author }) => author))].sort();
    const spacing = Math.max(22, Math.min(56, (height - 16) / authors.length));
    /** @param {string} author */
    const yOf = (author) => 8 + spacing * (authors.indexOf(author) + 0.5);
    /** @param {number} index */
    const xOf = (index) => LABEL_WIDTH + STEP * (index + 0.5);
    const lanes = authors.flatMap((author) => [
        shape("circle", { class: "key", hue: hueOf(author), cx: 20.5, cy: yOf(author), r: 4.5 }),
        shape("text", { class: "name", x: 32, y: yOf(author) + 4 }, shorten(nameOf(author), 12)),
        shape("line", { class: "lane", x1: LABEL_WIDTH, x2: width - 16, y1: yOf(author), y2: yOf(author) }),
    ]);
    const arrows = shown.flatMap((batch, index) => {
        const earlier = batches.slice(0, first + index).filter(({ channel }) => channel === batch.channel);
        return dependencies(batch, earlier).flatMap((source) => {
            if (!shown.includes(source)) return [];
            return [arrow(xOf(shown.indexOf(source)), yOf(source.author), xOf(index), yOf(batch.author))];
        });
    });
    const dots = shown.map(({ author, sequence, channel, edits }, index) =>
        shape(
            "g",
            { class: "batch", hue: hueOf(author), transform: `translate(${xOf(index)} ${yOf(author)})` },
            shape("title", {}, `#${sequence} in ${channel}: ${edits.join(", ")}`),
            shape("circle", { r: 10 }),
            shape("text", { y: 3.5 }, sequence < 100 ? String(sequence) : `·${String(sequence).slice(-2)}`),
        ),
    );
    svg.setAttribute("height", String(16 + spacing * authors.length - 1));
    svg.replaceChildren(...lanes, ...arrows, ...dots);
}

/**
 * The batches of other authors that a batch has seen, and that no other batch that it has seen implies.
 * @param {Batch} batch
 * @param {Batch[]} earlier
 */
function dependencies(batch, earlier) {
    const seen = earlier.filter(
        ({ author, sequence }) => sequence === (author === batch.author ? batch.sequence - 1 : batch.clock[author]),
    );
    return seen.filter(
        (source) =>
            source.author !== batch.author &&
            !seen.some((other) => other !== source && other.clock[source.author] >= source.sequence),
    );
}

/**
 * @param {number} x1
 * @param {number} y1
 * @param {number} x2
 * @param {number} y2
 */
function arrow(x1, y1, x2, y2) {
    // The curve keeps an arrow from running through the batches that lie on the straight line.
    const [bendX, bendY] = [x1 + (x2 - x1) * 0.1, y1 + (y2 - y1) * 0.7];
    const angle = Math.atan2(y2 - bendY, x2 - bendX);
    /** @type {(distance: number, turn: number) => string} */
    const back = (distance, turn) =>
        `${x2 - distance * Math.cos(angle + turn)} ${y2 - distance * Math.sin(angle + turn)}`;
    const d = `M${x1} ${y1}Q${bendX} ${bendY} ${back(12, 0)}M${back(17, 0.18)}L${back(12, 0)}L${back(17, -0.18)}`;
    return shape("path", { class: "arrow", d });
}
