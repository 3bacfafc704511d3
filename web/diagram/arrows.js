// Draws what happens: messages from lifeline to lifeline, events, broken promises; and finds what is under the pointer.

import { lowerBound } from "./column.js";
import { inside } from "./layout.js";
import { Fate, Input } from "./story.js";

/** More messages in the window than this would be a wash of lines: bars say then how much happens. */
const arrowLimit = 2000;

/** How each kind of message is drawn; a colour is never all that tells two of them apart. */
const styles = [
  { name: "usual", dash: [], width: 1, colour: "arrow" },
  { name: "lost", dash: [], width: 1.2, colour: "lost" }, // ends half-way, with a cross
  { name: "late", dash: [9, 4], width: 1.2, colour: "late" },
  { name: "again", dash: [2, 3], width: 1.4, colour: "again" }, // its second arrival
  { name: "damaged", dash: [7, 3, 1.5, 3], width: 1.6, colour: "damaged" },
];

function styleOf(fate) {
  if (fate & Fate.lost) return 1;
  if (fate & Fate.damaged) return 4;
  return fate & Fate.late ? 2 : 0;
}

/** Paints messages and events, and says what was painted where: {arrows, dots}. */
export function paintHappenings(scene) {
  const painted = { arrows: [], dots: [], isDense: false };
  inside(scene, scene.layout.top, () => {
    const arrows = findArrows(scene, painted);
    if (painted.isDense) paintActivity(scene);
    for (const [place, style] of styles.entries()) paintArrows(scene, arrows[place], style, painted);
    if (!painted.isDense) {
      paintDots(scene, painted);
      paintLabels(scene, painted);
    }
    paintEvidence(scene);
    paintSelected(scene);
  });
  return painted;
}

/** The arrows in the window, by style: [x1, y1, x2, y2, message]. */
function findArrows({ story, axis, layout, isShown }, painted) {
  const start = axis.time(-60);
  const end = axis.time(axis.width + 60);
  const arrows = styles.map(() => []);
  let count = 0;
  const height = layout.height + layout.row;
  const add = (message, arrival, style) => {
    const from = layout.y(story.from.values[message]);
    const to = layout.y(story.to.values[message]);
    if (from === undefined || to === undefined) return;
    if (Math.max(from, to) < layout.top - layout.row || Math.min(from, to) > height) return;
    if (++count > arrowLimit) return;
    arrows[style].push([axis.x(story.sent.values[message]), from, axis.x(arrival), to, message]);
  };
  story.forEachMessage(start, end, (message) => {
    if (count > arrowLimit) return false;
    if (!isShown(story.messageText.values[message])) return;
    const arrival = story.arrived.values[message];
    add(message, arrival < 0 ? axis.end : arrival, styleOf(story.fate.values[message]));
  });
  for (const { message, time } of story.copies) {
    if (time >= start && story.sent.values[message] <= end && isShown(story.messageText.values[message])) {
      add(message, time, 3);
    }
  }
  painted.isDense = count > arrowLimit;
  painted.count = count;
  return painted.isDense ? styles.map(() => []) : arrows;
}

function paintArrows({ context, colours }, arrows, style, painted) {
  if (arrows.length === 0) return;
  const isLost = style.name === "lost";
  context.strokeStyle = colours[style.colour];
  context.fillStyle = colours[style.colour];
  context.lineWidth = style.width;
  context.globalAlpha = style.name === "usual" ? Math.max(0.28, Math.min(0.95, 500 / painted.count)) : 0.9;
  context.setLineDash(arrows.length < 1500 ? style.dash : []);
  context.beginPath();
  for (const arrow of arrows) {
    if (isLost) {
      // Nobody knows where it was lost; half-way is where its line ends.
      arrow[2] = arrow[0] + Math.min(Math.max((arrow[2] - arrow[0]) / 2, 6), 40);
      arrow[3] = (arrow[1] + arrow[3]) / 2;
    }
    context.moveTo(arrow[0], arrow[1]);
    context.lineTo(arrow[2], arrow[3]);
  }
  context.stroke();
  context.setLineDash([]);
  if (arrows.length < 1000) paintHeads(context, arrows, isLost);
  context.globalAlpha = 1;
  for (const arrow of arrows) painted.arrows.push(arrow);
}

function paintHeads(context, arrows, isLost) {
  context.beginPath();
  for (const [x1, y1, x2, y2] of arrows) {
    const size = Math.hypot(x2 - x1, y2 - y1) || 1;
    const [dx, dy] = [(x2 - x1) / size, (y2 - y1) / size];
    if (isLost) {
      context.moveTo(x2 - 3, y2 - 3);
      context.lineTo(x2 + 3, y2 + 3);
      context.moveTo(x2 - 3, y2 + 3);
      context.lineTo(x2 + 3, y2 - 3);
    } else {
      context.moveTo(x2, y2);
      context.lineTo(x2 - 7 * dx - 2.6 * dy, y2 - 7 * dy + 2.6 * dx);
      context.lineTo(x2 - 7 * dx + 2.6 * dy, y2 - 7 * dy - 2.6 * dx);
    }
  }
  if (isLost) context.stroke();
  else context.fill();
}

const barWidth = 3;

/** Bars for each node: below its line how much it takes, above it how many messages to it are lost, late or damaged. */
function paintActivity(scene) {
  const { story, axis, layout, colours, isShown } = scene;
  const columns = Math.ceil(axis.width / barWidth);
  const rows = layout.visibleNodes;
  const rowOf = new Int32Array(story.head.nodes + 1).fill(-1);
  for (const [row, node] of rows.entries()) rowOf[node] = row;
  const taken = new Uint16Array(rows.length * columns);
  const unusual = new Uint16Array(rows.length * columns);
  const add = (counts, column, node, text) => {
    if (rowOf[node] >= 0 && isShown(text)) counts[rowOf[node] * columns + column]++;
  };
  // Both come in the order of time, so that each column is a stretch of them and nothing has to be placed.
  let event = story.firstEvent(axis.time(0));
  let message = lowerBound(story.sent, axis.time(0));
  for (let column = 0; column < columns; column++) {
    const end = axis.time((column + 1) * barWidth);
    for (; event < story.eventCount && story.eventTime.values[event] < end; event++) {
      add(taken, column, story.eventNode.values[event], story.eventText.values[event]);
    }
    for (; message < story.messageCount && story.sent.values[message] < end; message++) {
      if (story.fate.values[message]) add(unusual, column, story.to.values[message], story.messageText.values[message]);
    }
  }
  paintBars(scene, rows, columns, taken, colours.arrow, 1);
  paintBars(scene, rows, columns, unusual, colours.lost, -1);
}

function paintBars({ context, layout }, rows, columns, counts, colour, direction) {
  const most = counts.reduce((most, count) => Math.max(most, count), 1);
  const height = Math.min(20, layout.row / 2 - 6) * direction;
  context.fillStyle = colour;
  context.globalAlpha = 0.55;
  for (const [row, node] of rows.entries()) {
    const y = layout.y(node) + 5 * direction;
    for (let column = 0; column < columns; column++) {
      const share = Math.sqrt(counts[row * columns + column] / most);
      if (share > 0) context.fillRect(column * barWidth, y, barWidth - 1, height * share);
    }
  }
  context.globalAlpha = 1;
}

/** What nodes take besides messages, where something follows from it. */
function paintDots({ context, story, axis, layout, colours, isShown }, painted) {
  const last = story.firstEvent(axis.time(axis.width + 9));
  context.lineWidth = 1.2;
  for (let event = story.firstEvent(axis.time(-9)); event < last; event++) {
    const y = layout.y(story.eventNode.values[event]);
    if (y === undefined || y < layout.top - 9 || y > layout.height + 9) continue;
    if (!isShown(story.eventText.values[event])) continue;
    const x = axis.x(story.eventTime.values[event]);
    painted.dots.push([x, y, event]);
  }
  // Too many signs would hide the lines they stand on.
  const shown = painted.dots.filter(([, , event]) => story.eventInput.values[event] !== Input.message);
  if (shown.length > 240) return;
  for (const [x, y, event] of shown) {
    const input = story.eventInput.values[event];
    if (story.isQuiet(event)) continue;
    context.strokeStyle = colours.ink;
    context.fillStyle = input === Input.command ? colours.ink : colours.paper;
    context.beginPath();
    if (input === Input.command) {
      context.moveTo(x - 3.5, y - 8);
      context.lineTo(x + 3.5, y - 8);
      context.lineTo(x, y - 2);
      context.fill();
    } else if (input === Input.persisted) {
      context.fillRect(x - 2, y - 2, 4, 4);
      context.strokeRect(x - 2, y - 2, 4, 4);
    } else {
      context.arc(x, y, 2.8, 0, 7);
      context.fill();
      context.stroke();
    }
  }
}

/** The first word of a message of the built-in protocols, which its colour and its nodes tell as well. */
const protocol = /^(raft|swim|heartbeat|gossip|broadcast|hyparview|plumtree) /;

/** Says along a line what the message holds, where there is room. */
function paintLabels({ context, story, axis, colours, fonts }, painted) {
  if (painted.arrows.length > 160) return;
  context.font = fonts.small;
  context.fillStyle = colours.muted;
  context.textAlign = "center";
  context.textBaseline = "alphabetic";
  const taken = [];
  for (const arrow of painted.arrows) {
    const [x1, y1, x2, y2, message] = cutToWindow(arrow, axis.width);
    const room = Math.hypot(x2 - x1, y2 - y1) - 24;
    if (room < 36) continue;
    const words = story.texts[story.messageText.values[message]].replace(protocol, "").split(" ");
    let text = words.shift() ?? "";
    while (words.length && context.measureText(`${text} ${words[0]}`).width < room) text += ` ${words.shift()}`;
    if (context.measureText(text).width > room) continue;
    const [x, y] = [(x1 + x2) / 2, (y1 + y2) / 2];
    const half = context.measureText(text).width / 2;
    const slope = Math.abs(Math.atan2(y2 - y1, x2 - x1));
    const box = [half * Math.cos(slope) + 7, half * Math.sin(slope) + 9];
    if (taken.some(([tx, ty, tw, th]) => Math.abs(tx - x) < tw + box[0] && Math.abs(ty - y) < th + box[1])) continue;
    taken.push([x, y, ...box]);
    context.save();
    context.translate(x, y);
    context.rotate(Math.atan2(y2 - y1, x2 - x1));
    context.fillText(text, 0, -4);
    context.restore();
  }
}

/** The part of a line that can be seen. */
function cutToWindow([x1, y1, x2, y2, message], width) {
  const at = (x) => y1 + ((x - x1) / (x2 - x1 || 1)) * (y2 - y1);
  const [left, right] = [Math.max(x1, 0), Math.min(x2, width)];
  return [left, at(left), right, at(right), message];
}

/** The moment at which a promise broke, and the numbered events that broke it. */
function paintEvidence({ context, story, axis, layout, colours, fonts }) {
  for (const violation of story.violations) {
    const x = axis.x(violation.time);
    context.strokeStyle = colours.broken;
    context.lineWidth = 2;
    context.beginPath();
    context.moveTo(x, layout.top);
    context.lineTo(x, layout.height);
    context.stroke();
    for (const [place, { node, time }] of violation.evidence.filter(({ isRemark }) => !isRemark).entries()) {
      const y = layout.y(node) ?? layout.top + 12;
      const at = axis.x(time);
      context.fillStyle = colours.broken;
      context.beginPath();
      context.arc(at, y, 8, 0, 7);
      context.fill();
      context.fillStyle = colours.paper;
      context.font = fonts.small;
      context.textAlign = "center";
      context.textBaseline = "middle";
      context.fillText(String(place + 1), at, y + 0.5);
    }
  }
  paintPromises({ context, story, axis, layout, colours, fonts });
}

/** What broke, beside its moment; names that would cover each other stand in rows. */
function paintPromises({ context, story, axis, layout, colours, fonts }) {
  context.font = fonts.bold;
  context.fillStyle = colours.broken;
  context.strokeStyle = colours.paper;
  context.lineWidth = 4;
  context.textAlign = "left";
  const ends = [];
  for (const { promise, time } of story.violations) {
    const x = axis.x(time);
    const width = context.measureText(promise).width;
    const left = x + 10 + width > axis.width ? x - 10 - width : x + 10;
    let row = ends.findIndex((end) => end < left);
    if (row < 0) row = ends.length;
    ends[row] = left + width + 10;
    const y = layout.top + 12 + row * 16;
    context.strokeText(promise, left, y);
    context.fillText(promise, left, y);
  }
}

function paintSelected({ context, story, axis, layout, colours, selected }) {
  if (selected < 0 || selected >= story.eventCount) return;
  const x = axis.x(story.eventTime.values[selected]);
  const y = layout.y(story.eventNode.values[selected]);
  context.strokeStyle = colours.selected;
  context.lineWidth = 1;
  context.beginPath();
  context.moveTo(Math.round(x) + 0.5, layout.top);
  context.lineTo(Math.round(x) + 0.5, layout.height);
  context.stroke();
  if (y === undefined) return;
  context.lineWidth = 2.5;
  const taken = story.eventMessage.values[selected];
  context.beginPath();
  const line = (message) => {
    const [from, to] = [layout.y(story.from.values[message]), layout.y(story.to.values[message])];
    const arrival = story.arrived.values[message];
    if (from === undefined || to === undefined || story.fate.values[message] & Fate.lost) return;
    context.moveTo(axis.x(story.sent.values[message]), from);
    context.lineTo(axis.x(arrival < 0 ? axis.end : arrival), to);
  };
  if (taken >= 0) line(taken);
  for (const message of story.sentMessages(selected)) line(message);
  context.stroke();
  context.beginPath();
  context.arc(x, y, 7, 0, 7);
  context.stroke();
}

/** What is under a place of the window: {event} or {message}, or nothing. */
export function findUnder({ arrows, dots }, x, y) {
  let best = null;
  let nearest = 9;
  for (const [left, top, event] of dots) {
    const distance = Math.hypot(left - x, top - y);
    if (distance < nearest) [nearest, best] = [distance, { event }];
  }
  if (best) return best;
  nearest = 6;
  for (const [x1, y1, x2, y2, message] of arrows) {
    const size = (x2 - x1) ** 2 + (y2 - y1) ** 2;
    const share = size ? Math.max(0, Math.min(1, ((x - x1) * (x2 - x1) + (y - y1) * (y2 - y1)) / size)) : 0;
    const distance = Math.hypot(x1 + share * (x2 - x1) - x, y1 + share * (y2 - y1) - y);
    if (distance < nearest) [nearest, best] = [distance, { message }];
  }
  return best;
}
