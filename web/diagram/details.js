// The panel beside the diagram: what an event did and why it happened, or what the run was about.

import { Fate, Input, losses } from "./story.js";
import { count, element, length, moment } from "./words.js";

/** How far back the reasons of an event are followed. */
const reasonLimit = 8;
/** How many moments are listed. */
const momentLimit = 400;

/** What became of a run, in a few words. */
export function verdictOf(story) {
  const { verdict } = story.outcome;
  if (verdict === "held" && story.violations.some(({ isDemanded }) => isDemanded)) return "broke as expected";
  return verdict === "unknown" ? "no verdict" : verdict;
}

/** Shows an event in the panel. go(event) selects another one. */
export function showEvent(panel, story, event, go) {
  const node = story.eventNode.values[event];
  const time = story.eventTime.values[event];
  panel.replaceChildren(
    element("p", { class: "kicker" }, `event ${count(story.number(event))} · ${moment(time, 1)}`),
    element("h2", {}, `${story.name(node)} ${headline(story, event)}`),
    ...wordsOf(story, event),
    ...journey(story, event),
    ...changes(story, event),
    ...sayings(story, event),
    ...sendings(story, event, go),
    ...reasons(story, event, go),
    ...state(story, node, event),
  );
}

function headline(story, event) {
  const input = story.eventInput.values[event];
  if (input === Input.message) {
    const message = story.eventMessage.values[event];
    return message < 0 ? "takes a message" : `hears from ${story.name(story.from.values[message])}`;
  }
  return { [Input.timer]: "timer", [Input.command]: "is asked", [Input.persisted]: "has written", [Input.restarted]: "starts" }[input];
}

function wordsOf(story, event) {
  const text = story.texts[story.eventText.values[event]];
  return text ? [element("p", { class: "code" }, text)] : [];
}

function section(title, ...children) {
  return children.length ? [element("section", {}, element("h3", {}, title), ...children)] : [];
}

function journey(story, event) {
  const message = story.eventMessage.values[event];
  if (message < 0) return [];
  const fate = story.fate.values[message];
  const time = story.eventTime.values[event] - story.sent.values[message];
  const marks = [];
  if (fate & Fate.late) marks.push("late");
  if (fate & Fate.again) marks.push("arrived twice");
  if (fate & Fate.damaged) marks.push("damaged on its way");
  return [element("p", {}, `${length(time)} under way${marks.map((mark) => `, ${mark}`).join("")}`)];
}

function shown(value) {
  return value === null ? "–" : String(value);
}

function changes(story, event) {
  const rows = story.changes(event).map(({ name, before, after }) =>
    element("tr", {}, element("th", {}, name), element("td", {}, shown(before)), element("td", {}, "→"),
      element("td", { class: "new" }, shown(after))),
  );
  return rows.length ? section("Changes", element("table", {}, ...rows)) : [];
}

function sayings(story, event) {
  return section("Tells its program", ...story.outputs(event).map((text) => element("p", { class: "code" }, story.texts[text])));
}

function link(text, note, event, go) {
  if (event < 0) return element("p", { class: "item" }, text, element("small", {}, note));
  return element("button", { class: "item", onclick: () => go(event) }, text, element("small", {}, note));
}

function sendings(story, event, go) {
  const messages = story.sentMessages(event);
  const items = [];
  for (const message of messages.slice(0, 30)) {
    const fate = story.fate.values[message];
    const arrival = story.arrived.values[message];
    let note = arrival < 0 ? "under way" : `after ${length(arrival - story.sent.values[message])}`;
    if (fate & Fate.lost) note = losses[story.loss.values[message]];
    const text = `${story.name(story.to.values[message])}  ${story.texts[story.messageText.values[message]]}`;
    items.push(link(text, note, story.takenBy.values[message], go));
  }
  if (messages.length > 30) items.push(element("p", {}, `and ${messages.length - 30} more`));
  return section("Sends to", ...items);
}

/** The events without which this one would not have happened, latest first. */
function reasons(story, event, go) {
  const items = [];
  let present = event;
  while (items.length < reasonLimit) {
    const message = story.eventMessage.values[present];
    const cause = message < 0 ? -1 : story.sentBy.values[message];
    if (cause < 0) break;
    const node = story.name(story.eventNode.values[cause]);
    const text = story.texts[story.eventText.values[cause]] || headline(story, cause);
    items.push(link(`${node}  ${text}`, moment(story.eventTime.values[cause], 1e3), cause, go));
    present = cause;
  }
  return section("Because", ...items);
}

function state(story, node, event) {
  const rows = story.stateAfter(node, event).map(([name, value]) =>
    element("tr", {}, element("th", {}, name), element("td", { colspan: 3 }, String(value))),
  );
  return rows.length ? section(`${story.name(node)} afterwards`, element("table", {}, ...rows)) : [];
}

/** Shows what the run was about: the verdict, broken promises with their evidence, and the moments that matter. */
export function showRun(panel, story, go) {
  const { title, seed, nodes } = story.head;
  const parts = [element("p", { class: "kicker" }, seed === "" ? "a recorded run" : `seed ${seed}`), element("h2", {}, title)];
  const sums = `${count(nodes)} ${nodes === 1 ? "node" : "nodes"}, ${count(story.eventCount)} events`;
  parts.push(element("p", {}, `${sums}, ${count(story.messageCount)} messages`));
  if (story.outcome) {
    const digest = element("span", { class: "code" }, story.outcome.digest);
    parts.push(element("p", {}, `${verdictOf(story)}, digest `, digest));
  }
  for (const violation of story.violations) parts.push(broken(story, violation, go));
  for (const { title, lines } of story.sections) {
    const items = lines.map(([time, text]) =>
      time === null ? remark(text) : link(text, moment(time, 1e6), Math.min(story.firstEvent(time), story.eventCount - 1), go),
    );
    parts.push(...section(title, ...items));
  }
  panel.classList.toggle("report", story.sections.length > 0);
  const moments = story.notices.slice(0, momentLimit).map((notice) =>
    link(notice.text, moment(notice.time, 1e6), Math.max(0, notice.event), go),
  );
  if (story.notices.length > momentLimit) {
    moments.push(element("p", {}, `and ${count(story.notices.length - momentLimit)} more`));
  }
  panel.replaceChildren(...parts, ...section("Moments", ...moments));
}

function remark(text) {
  return element("p", { class: "code remark" }, text);
}

function broken(story, violation, go) {
  let place = 0;
  const items = violation.evidence.map(({ number, time, node, text, isRemark }) => {
    if (isRemark) return remark(text);
    const event = number - story.head.event - 1;
    const name = node > 0 ? `${story.name(node)} ` : "";
    return link(`${++place}  ${name}${text}`, moment(time, 1e6), event < story.eventCount ? event : -1, go);
  });
  const circumstances = violation.circumstances.map((text) => element("li", {}, text));
  return element("section", { class: "broken" }, element("h3", {}, `Broken: ${violation.promise}`),
    element("p", {}, violation.text), ...(circumstances.length ? [element("ul", {}, ...circumstances)] : []),
    element("p", { class: "promise" }, `Property: ${violation.sentence}`), ...items);
}
