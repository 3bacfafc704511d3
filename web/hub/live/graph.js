// Draws the peers on an ellipse, with their links, and a dot for each operation that reaches this page.
import { hueOf, shape, shorten } from "../common/dom.js";

/** @typedef {{ id: string, name: string, note: string, isLeader: boolean, isNode: boolean, isSelf: boolean }} Vertex */
/** @typedef {{ from: string, to: string, kind: "direct" | "relayed" | "forwarded" }} Edge */

/** The most peers that are drawn with their browsers, and with their names. */
const [NOTE_LIMIT, NAME_LIMIT] = [8, 16];

export class Graph {
    #svg;
    #links = shape("g");
    #pulses = shape("g");
    #peers = shape("g");
    /** @type {Map<string, { x: number, y: number }>} */
    #places = new Map();

    /** @param {SVGSVGElement} svg */
    constructor(svg) {
        this.#svg = svg;
        svg.append(this.#links, this.#pulses, this.#peers);
    }

    /**
     * @param {Vertex[]} vertices
     * @param {Edge[]} edges
     */
    show(vertices, edges) {
        const { width, height } = this.#svg.getBoundingClientRect();
        const count = vertices.length;
        const down = Math.max(height / 2 - (count <= NOTE_LIMIT ? 62 : 40), 20);
        const across = Math.max(Math.min(width / 2 - 130, down * 1.8), 20);
        const radius = Math.max(4, Math.min(22, (down * 1.8) / count));
        const drawn = vertices.map((vertex, index) => {
            // Two peers stand side by side, and more start at the top.
            const angle = (2 * Math.PI * index) / count - (count === 2 ? Math.PI : Math.PI / 2);
            const [dx, dy] = count === 1 ? [0, 0] : [Math.cos(angle), Math.sin(angle)];
            return { vertex, dx, dy, x: width / 2 + across * dx, y: height / 2 + down * dy };
        });
        this.#links.classList.toggle("dense", edges.length > 20);
        this.#places = new Map(drawn.map(({ vertex, x, y }) => [vertex.id, { x, y }]));
        this.#links.replaceChildren(
            ...edges.flatMap(({ from, to, kind }) => {
                const [a, b] = [this.#places.get(from), this.#places.get(to)];
                return a && b ? [shape("line", { class: kind, x1: a.x, y1: a.y, x2: b.x, y2: b.y })] : [];
            }),
        );
        this.#peers.replaceChildren(
            ...drawn.map(({ vertex, x, y, dx, dy }) =>
                shape(
                    "g",
                    {
                        class: vertex.isSelf ? "peer self" : "peer",
                        hue: hueOf(vertex.id),
                        transform: `translate(${x} ${y})`,
                    },
                    shape("title", {}, `${vertex.name}, ${vertex.note}`),
                    ...body(vertex, radius),
                    count <= NAME_LIMIT &&
                        caption(
                            vertex.name,
                            count <= NOTE_LIMIT ? vertex.note : "",
                            radius + (vertex.isLeader ? 5 : 0),
                            dx,
                            dy,
                        ),
                ),
            ),
        );
    }

    /**
     * Moves a dot from an operation's author to this page.
     * @param {string[]} route
     */
    pulse(route) {
        const places = route.flatMap((id) => this.#places.get(id) ?? []);
        if (places.length < 2 || this.#pulses.children.length > 40 || document.hidden) return;
        if (matchMedia("(prefers-reduced-motion: reduce)").matches) return;
        const dot = shape("circle", { class: "pulse", r: 5, hue: hueOf(route[0]) });
        this.#pulses.append(dot);
        const frames = places.map(({ x, y }) => ({ transform: `translate(${x}px, ${y}px)` }));
        dot.animate(frames, { duration: 700, easing: "ease-in-out" }).onfinish = () => dot.remove();
    }
}

/**
 * A circle for a tab, and a square for a native node.
 * @param {Vertex} vertex
 * @param {number} radius
 */
function body({ name, isLeader, isNode }, radius) {
    /** @type {(kind: string, size: number) => SVGElement} */
    const outline = (kind, size) =>
        shape("rect", {
            class: kind,
            x: -size,
            y: -size,
            width: 2 * size,
            height: 2 * size,
            rx: isNode ? size / 3 : size,
        });
    return [
        isLeader && outline("leader", radius + 5),
        outline("body", radius),
        radius >= 12 && shape("text", { class: "initial", y: 5 }, [...name][0]),
    ];
}

/**
 * The name and the browser, on the side that faces away from the centre.
 * @param {string} name
 * @param {string} note
 * @param {number} radius
 * @param {number} dx
 * @param {number} dy
 */
function caption(name, note, radius, dx, dy) {
    const side = Math.abs(dx) < 0.3 ? 0 : Math.sign(dx);
    const [x, middle] = [dx * (radius + 9) + side * 4, dy * (radius + (note ? 21 : 11))];
    return shape(
        "g",
        { "text-anchor": ["end", "middle", "start"][side + 1] },
        shape("text", { class: "name", x, y: middle + (note ? -3 : 4) }, shorten(name, note || side ? 14 : 9)),
        note && shape("text", { class: "note", x, y: middle + 12 }, shorten(note, 15)),
    );
}
