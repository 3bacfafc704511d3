// The simulator in the command that serves this page, for protocols that mesh.wasm does not have. It has the members of the class in simulator.js.
//
// A call is `POST /simulator/CALL/PAGE/NUMBER/NUMBER` with a text; SimulationCommands answers. The worker waits for each answer, as it
// waits for the compiled program.

/** The name of this page in the command, which keeps a run for each. */
const page = crypto.randomUUID();
/** How the run began, with all that was done to it; and how far it is. The command may drop a run, and may be started anew. */
let begun = null;
let events = 0;

function ask(call, numbers = [], text = "") {
  const request = new XMLHttpRequest();
  request.open("POST", new URL(`../simulator/${[call, page, ...numbers].join("/")}`, import.meta.url), false);
  try {
    request.send(text);
  } catch {
    throw new Error("the command that serves this page has ended, and its terminal tells why. Start it again, and go on here.");
  }
  if (request.status === 410 && begun) {
    repeat();
    return ask(call, numbers, text);
  }
  if (request.status !== 200) throw new Error(request.responseText.trim());
  return request.responseText;
}

/** Begins the run again and goes to where it stood. */
function repeat() {
  const run = begun;
  begun = null;
  try {
    if (ask("begin", run.numbers, run.text) !== "true") throw new Error("the command does not know this scenario any more");
    for (let left = events; left > 0; left -= 10_000) ask("step", [Math.min(left, 10_000)]);
  } finally {
    begun = run;
  }
}

export class Simulator {
  static async load() {
    return new Simulator();
  }

  lastWords = "";

  vocabulary() {
    return JSON.parse(ask("words"));
  }

  check(text) {
    return JSON.parse(ask("check", [], text));
  }

  begin(text, seed, cell, isDrawn) {
    const numbers = [seed, cell, isDrawn ? 1 : 0];
    begun = null;
    if (ask("begin", numbers, text) !== "true") return false;
    begun = { text, numbers };
    return true;
  }

  advance(time, events) {
    return ask("advance", [BigInt(Math.round(time)), events]) === "true";
  }

  step(events) {
    return ask("step", [events]) === "true";
  }

  back(events) {
    ask("back", [events]);
  }

  backTo(time) {
    ask("back-to", [BigInt(Math.round(time))]);
  }

  perform(action) {
    const answer = JSON.parse(ask("perform", [], action));
    if (answer.source) begun.text = answer.source;
    return answer;
  }

  frame() {
    if (!begun) return {};
    const frame = JSON.parse(ask("frame"));
    events = frame.events;
    return frame;
  }

  picture() {
    const answer = ask("picture");
    const end = answer.indexOf("\n");
    return { first: Number(answer.slice(0, end)), text: answer.slice(end + 1) };
  }

  inspect(node) {
    return JSON.parse(ask("inspect", [node]));
  }

  report() {
    return JSON.parse(ask("report"));
  }
}
