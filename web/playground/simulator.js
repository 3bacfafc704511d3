// The simulator, compiled to wasm: texts go in and come out. What it can be asked is in scripts/build/embedded/Page.swift.
// A program with protocols of its own serves command.js in place of this file: the same class, which asks that program.
//
//   const simulator = await Simulator.load();
//   simulator.check(text);                 // {title, about, seed, cells, kinds, errors}
//   simulator.begin(text, "7", 0, true);   // a run, drawn
//   simulator.advance(5e9, 10000);         // up to 5 virtual seconds, for about so many events at most

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** The bytes of mesh.wasm, once they are loaded. */
let program;

async function fetchProgram() {
  const answer = await fetch(new URL("../mesh.wasm", import.meta.url));
  if (!answer.ok) throw new Error(`mesh.wasm cannot be loaded: ${answer.status} ${answer.statusText}`);
  return answer.arrayBuffer();
}

export class Simulator {
  /** Gets a simulator, from mesh.wasm unless other bytes are given. */
  static async load(bytes) {
    bytes ??= program ??= await fetchProgram();
    const simulator = new Simulator();
    const { instance } = await WebAssembly.instantiate(bytes, { wasi_snapshot_preview1: simulator.host() });
    simulator.calls = instance.exports;
    return simulator;
  }

  constructor() {
    this.lastWords = "";
  }

  /** What a program may ask of the page: to read nothing, and to write down why it stops. */
  host() {
    const view = () => new DataView(this.calls.memory.buffer);
    return {
      fd_read(file, slices, count, done) {
        view().setUint32(done, 0, true);
        return 0;
      },
      fd_write: (file, slices, count, done) => {
        let written = 0;
        for (let slice = slices; slice < slices + 8 * count; slice += 8) {
          const [base, length] = [view().getUint32(slice, true), view().getUint32(slice + 4, true)];
          this.lastWords += decoder.decode(new Uint8Array(this.calls.memory.buffer, base, length));
          written += length;
        }
        view().setUint32(done, written, true);
        return 0;
      },
    };
  }

  /** Hands a text over and gives its length in bytes. */
  put(text) {
    const bytes = encoder.encode(text);
    const place = this.calls.page_room(bytes.length) >>> 0;
    new Uint8Array(this.calls.memory.buffer, place, bytes.length).set(bytes);
    return bytes.length;
  }

  /** The text of so many bytes that the last call left. */
  taken(length) {
    return decoder.decode(new Uint8Array(this.calls.memory.buffer, this.calls.page_room(0) >>> 0, length));
  }

  json(length) {
    return JSON.parse(this.taken(length));
  }

  /** The words of the language: {words}. */
  vocabulary() {
    return this.json(this.calls.page_vocabulary());
  }

  check(text) {
    return this.json(this.calls.page_check(this.put(text)));
  }

  /** Stands at the beginning of a run; the seed is a text, for it has 64 bits. Gives whether the text is a scenario. */
  begin(text, seed, cell, isDrawn) {
    return this.calls.page_begin(this.put(text), BigInt(seed), cell, isDrawn ? 1 : 0) === 1;
  }

  /** Gives whether the run is over. */
  advance(time, events) {
    return this.calls.page_advance(BigInt(Math.round(time)), BigInt(events)) === 1;
  }

  step(events) {
    return this.calls.page_step(events) === 1;
  }

  back(events) {
    this.calls.page_back(events);
  }

  backTo(time) {
    this.calls.page_back_to(BigInt(Math.round(time)));
  }

  /** Does an action of the language now: {line, source} or {error}. */
  perform(action) {
    return this.json(this.calls.page_perform(this.put(action)));
  }

  frame() {
    return this.json(this.calls.page_frame());
  }

  /** What is new to draw, and the number of its first record. */
  picture() {
    const text = this.taken(this.calls.page_picture());
    return { first: this.calls.page_first_record(), text };
  }

  inspect(node) {
    return this.json(this.calls.page_inspect(node));
  }

  report() {
    return this.json(this.calls.page_report());
  }
}
