// The records of a run (see Sources/Scenarios/Diagram/Diagram.swift) in columns that can be searched by time.
//
//   const story = new Story();
//   story.append(text);            // as often as there are new records
//   story.eventsBetween(a, b);     // places of events, by virtual nanoseconds

import { Column, lowerBound } from "./column.js";

/** What an event takes. */
export const Input = { message: 0, timer: 1, command: 2, persisted: 3, restarted: 4 };
/** What befell a message; these add up. */
export const Fate = { again: 1, late: 2, damaged: 4, lost: 8 };
/** Why a message was lost, in the order of the records. */
export const losses = ["lost by the network", "cut off in flight", "its receiver was down", "thrown away as damaged"];

/** How many characters of records are read at once. */
const pieceLength = 1 << 16;

/** How many messages share a note of how long the longest of them takes. */
const block = 256;

export class Story {
  constructor() {
    this.clear();
  }

  /** Forgets everything. */
  clear() {
    this.head = { title: "", seed: "", nodes: 0, start: 0, end: 0, event: 0 };
    this.now = 0;
    this.texts = [];
    this.kinds = []; // of each text, a place in kindNames
    this.kindNames = []; // such as "raft append"
    this.kindPlaces = new Map();
    this.eventTime = new Column(Float64Array);
    this.eventNode = new Column(Int32Array);
    this.eventInput = new Column(Uint8Array);
    this.eventText = new Column(Int32Array);
    this.eventMessage = new Column(Int32Array); // what it takes, or -1
    this.eventFirstSent = new Column(Int32Array); // the first message that leaves from here on
    this.from = new Column(Int32Array);
    this.to = new Column(Int32Array);
    this.messageText = new Column(Int32Array);
    this.sent = new Column(Float64Array);
    this.sentBy = new Column(Int32Array); // the event, or -1
    this.arrived = new Column(Float64Array); // when it was taken or lost; -1 while it is under way
    this.takenBy = new Column(Int32Array);
    this.fate = new Column(Uint8Array);
    this.loss = new Column(Uint8Array);
    this.lastArrival = new Column(Float64Array); // of each block of messages
    this.underWay = new Column(Int32Array); // how many of each block are
    this.sentLater = new Map(); // event -> messages that left after another event, when the disk was done
    this.copies = []; // further arrivals: {message, time, event}
    this.eventMarks = new Column(Uint8Array); // whether something followed: 1 for a state that changed, 2 for an output
    this.outputEvent = new Column(Int32Array);
    this.outputText = new Column(Int32Array);
    this.states = []; // of each node: name -> {events, values}
    this.roles = []; // of each node: [{time, role, term}]
    this.hosts = []; // of each node: [{time, status, text}]
    this.faults = []; // {kind, text, groups, from, to}
    this.deeds = []; // {time, text}
    this.operations = []; // of each client: [{node, text, from, to, outcome, answer}]
    this.violations = [];
    this.sections = []; // of the report of a failure: {title, lines: [[time or null, text]..]}
    this.outcome = null; // {verdict, digest, events}
    this.notices = []; // times of what "next fault" stops at, with a few words
  }

  get eventCount() {
    return this.eventTime.count;
  }

  get messageCount() {
    return this.from.count;
  }

  /** The number of an event in its run. */
  number(event) {
    return this.head.event + event + 1;
  }

  /** The name of a node by its number. */
  name(node) {
    return "n" + node;
  }

  /** Takes records in: lines of JSON. Throws an Error that says which line is wrong; what came before it stays. */
  append(text) {
    const lines = text.trim();
    // Piece by piece, so that what was read is forgotten while it is young: all at once takes three times as long.
    for (let start = 0, end; start < lines.length; start = end + 1) {
      end = lines.indexOf("\n", start + pieceLength);
      if (end < 0) end = lines.length;
      this.read(lines.slice(start, end));
    }
  }

  read(lines) {
    let records;
    try {
      records = JSON.parse("[" + lines.replaceAll("\n", ",") + "]");
    } catch {
      records = parseUpToMistake(lines);
    }
    for (const record of records) {
      if (typeof record === "number") {
        this.now += record;
        continue;
      }
      const read = readers[record?.[0]];
      if (!read) throw new Error(`this line is none that this page knows: ${JSON.stringify(record)}`);
      read(this, record);
    }
    if (records.mistake) throw records.mistake;
  }

  addEvent(node, input, text, message) {
    this.eventTime.push(this.now);
    this.eventNode.push(node);
    this.eventInput.push(input);
    this.eventText.push(text);
    this.eventMessage.push(message);
    this.eventFirstSent.push(this.messageCount);
    this.eventMarks.push(0);
  }

  /** The kind of a text: its first word or two, such as `raft append`. */
  kindOf(text) {
    let end = text.indexOf(" ");
    if (end >= 0 && text.charCodeAt(end + 1) > 64) end = text.indexOf(" ", end + 1);
    const name = end < 0 ? text : text.slice(0, end);
    let place = this.kindPlaces.get(name);
    if (place === undefined) {
      place = this.kindNames.length;
      this.kindNames.push(name);
      this.kindPlaces.set(name, place);
    }
    return place;
  }

  settle(message, time, fate) {
    this.arrived.values[message] = time;
    this.fate.values[message] |= fate;
    const place = Math.floor(message / block);
    this.underWay.values[place] -= 1;
    if (this.lastArrival.values[place] < time) this.lastArrival.values[place] = time;
  }

  /** The first event at or after a time. */
  firstEvent(time) {
    return lowerBound(this.eventTime, time);
  }

  /** Calls back with each message that is on its way at some moment between two times, until it is told false. */
  forEachMessage(start, end, body) {
    const last = lowerBound(this.sent, end);
    for (let first = 0; first < last; first += block) {
      const place = first / block;
      if (this.underWay.values[place] === 0 && this.lastArrival.values[place] < start) continue;
      for (let message = first; message < Math.min(first + block, last); message++) {
        const arrival = this.arrived.values[message];
        if ((arrival < 0 || arrival >= start) && body(message) === false) return;
      }
    }
  }

  /** The messages that an event sends, by their places. */
  sentMessages(event) {
    const end = event + 1 < this.eventCount ? this.eventFirstSent.values[event + 1] : this.messageCount;
    const found = this.sentLater.get(event)?.slice() ?? [];
    for (let message = this.eventFirstSent.values[event]; message < end; message++) {
      if (this.sentBy.values[message] === event) found.push(message);
    }
    return found;
  }

  /** What a node says in an event, as places of texts. */
  outputs(event) {
    const found = [];
    for (let place = lowerBound(this.outputEvent, event); this.outputEvent.values[place] === event; place++) {
      if (place < this.outputEvent.count) found.push(this.outputText.values[place]);
    }
    return found;
  }

  /** What an event changed in its node's state: [{name, before, after}..]. */
  changes(event) {
    if (!(this.eventMarks.values[event] & 1)) return [];
    const found = [];
    for (const [name, { events, values }] of this.states[this.eventNode.values[event]]) {
      const place = lowerBound({ values: events, count: events.length }, event);
      if (events[place] === event) found.push({ name, before: values[place - 1] ?? null, after: values[place] });
    }
    return found;
  }

  /** Whether nobody would miss an event: a timer that only winds itself up, a write that is done. */
  isQuiet(event) {
    if (this.eventInput.values[event] === Input.message) return false;
    if (this.eventMarks.values[event] || this.sentLater.has(event)) return false;
    const first = this.eventFirstSent.values[event];
    return first === this.messageCount || this.sentBy.values[first] !== event;
  }

  /** What a node's state was after an event: [[name, value]..] in the order in which the names first came. */
  stateAfter(node, event) {
    const state = [];
    for (const [name, history] of this.states[node] ?? []) {
      const place = lowerBound({ values: history.events, count: history.events.length }, event + 1) - 1;
      if (place >= 0 && history.values[place] !== null) state.push([name, history.values[place]]);
    }
    return state;
  }

  /** The last part of a history, such as roles, that began by a time. */
  at(history, time) {
    if (!history) return undefined;
    let [low, high] = [0, history.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (history[middle].time <= time) low = middle + 1;
      else high = middle;
    }
    return history[low - 1];
  }

  notice(text, kind) {
    this.notices.push({ time: this.now, text, kind, event: this.eventCount - 1 });
  }
}

/** Reads as many lines as there are good ones. */
function parseUpToMistake(lines) {
  const records = [];
  for (const line of lines.split("\n")) {
    try {
      records.push(JSON.parse(line));
    } catch {
      records.mistake = new Error(`this line is damaged: ${line.slice(0, 60)}`);
      break;
    }
  }
  return records;
}

function list(lists, place) {
  return (lists[place] ??= []);
}

const hostNotices = { down: "down", paused: "paused" };

/** What each record does, by its first field. */
const readers = {
  run(story, [, version, head]) {
    if (version !== 1) throw new Error(`this page draws runs of format 1, not ${version}: make it anew`);
    story.clear();
    story.head = head;
    story.now = head.start;
  },
  x(story, [, text]) {
    story.texts.push(text);
    story.kinds.push(story.kindOf(text));
  },
  i(story, [, node, input, text]) {
    story.addEvent(node, input, text, -1);
  },
  r(story, [, node, message, fate]) {
    story.addEvent(node, Input.message, story.messageText.values[message], message);
    const event = story.eventCount - 1;
    if (fate & Fate.again) {
      story.copies.push({ message, time: story.now, event });
      story.fate.values[message] |= fate;
    } else {
      story.takenBy.values[message] = event;
      story.settle(message, story.now, fate);
    }
    if (fate & Fate.damaged) story.notice("a damaged message is taken", "message");
  },
  u(story, [, node, , text]) {
    story.addEvent(node, Input.message, text, -1);
  },
  o(story, [, text]) {
    const event = story.eventCount - 1;
    story.outputEvent.push(event);
    story.outputText.push(text);
    story.eventMarks.values[event] |= 2;
  },
  s(story, record) {
    const node = record[1];
    const event = story.eventCount - 1;
    const states = (story.states[node] ??= new Map());
    let isOfRole = false;
    for (let place = 2; place < record.length; place += 2) {
      const name = record[place];
      let history = states.get(name);
      if (!history) states.set(name, (history = { events: [], values: [] }));
      history.events.push(event);
      history.values.push(record[place + 1]);
      isOfRole ||= name === "role" || name === "term" || name === "leads";
    }
    if (event >= 0) story.eventMarks.values[event] |= 1;
    if (isOfRole) noteRole(story, node, states);
  },
  m(story, [, from, to, text, sender]) {
    if (story.messageCount % block === 0) {
      story.lastArrival.push(-1);
      story.underWay.push(0);
    }
    story.underWay.values[story.underWay.count - 1] += 1;
    story.from.push(from);
    story.to.push(to);
    story.messageText.push(text);
    story.sent.push(story.now);
    story.sentBy.push(sender ?? story.eventCount - 1);
    if (sender >= 0) {
      if (!story.sentLater.has(sender)) story.sentLater.set(sender, []);
      story.sentLater.get(sender).push(story.messageCount - 1);
    }
    story.arrived.push(-1);
    story.takenBy.push(-1);
    story.fate.push(0);
    story.loss.push(0);
  },
  l(story, [, message, why]) {
    story.loss.values[message] = why;
    story.settle(message, story.now, Fate.lost);
  },
  h(story, [, node, status, text]) {
    list(story.hosts, node).push({ time: story.now, status, text });
    if (hostNotices[status]) story.notice(`n${node} ${text}`, "node");
  },
  f(story, [, id, kind, text, groups]) {
    // The text of the other faults says their kind.
    const words = ["partition", "cut", "clog", "byzantine"].includes(kind) ? `${kind} ${text}` : text;
    story.faults[id] = { kind, text: words, groups, from: story.now, to: Infinity };
    story.notice(words, "fault");
  },
  e(story, [, id]) {
    story.faults[id].to = story.now;
  },
  d(story, [, text]) {
    story.deeds.push({ time: story.now, text });
  },
  c(story, [, client, node, text]) {
    const operations = list(story.operations, client);
    const last = operations.at(-1);
    // A client that asks again goes on with what it wanted.
    if (last?.outcome === "open" && last.text === text) return;
    if (last?.outcome === "open") Object.assign(last, { to: story.now, outcome: "unknown" });
    operations.push({ node, text, from: story.now, to: Infinity, outcome: "open", answer: "" });
  },
  a(story, [, client, outcome, answer]) {
    const last = list(story.operations, client).at(-1);
    if (last) Object.assign(last, { to: story.now, outcome, answer });
  },
  v(story, [, promise, sentence, text, evidence, isDemanded, circumstances = []]) {
    const parts = evidence.map(([number, time, node, text]) => ({ number, time, node, text, isRemark: !number && !node }));
    const time = parts.at(-1)?.time ?? story.now;
    story.violations.push({ promise, sentence, text, evidence: parts, isDemanded, circumstances, time });
  },
  w(story, [, title, lines]) {
    story.sections.push({ title, lines });
  },
  end(story, [, verdict, digest, events]) {
    story.outcome = { verdict, digest, events };
  },
};

/** Machines of other programs name the term that they lead, and their facts may have any name. */
function noteRole(story, node, states) {
  const led = states.get("leads")?.values.at(-1) ?? undefined;
  const role = led === undefined ? states.get("role")?.values.at(-1) : "leader";
  const term = led ?? states.get("term")?.values.at(-1);
  const roles = list(story.roles, node);
  if (role === "leader" && roles.at(-1)?.role !== "leader") story.notice(`n${node} leads term ${term}`, "leader");
  roles.push({ time: story.now, role, term });
}
