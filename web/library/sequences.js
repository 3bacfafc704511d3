// Texts and lists. Own edits show at once, and are undone if they fail. Each resolves once it is durable.
import { Cursor } from "./cursor.js";
import { splitsCharacter } from "./diff.js";
import { checkArgument, checkedOptions } from "./errors.js";
import { History } from "./history.js";
import { isItemMark, losingUpdates, move, placeAt, removal, rowChanges, rowsOf, update } from "./list-items.js";
import { applySplices, compose, fromSplices, OperationQueue, toSplices } from "./operations.js";
import { SequenceRepairs } from "./sequence-repairs.js";
import { wordDifference } from "./text-diff.js";
import { bindField } from "./text-field.js";
import { mergeChanges } from "./text-merge.js";
import { checkName, decodeValue, encodeValue, isPlainObject } from "./values.js";
import { isInWatcher, Watchable } from "./watchable.js";

/** @typedef {import("./address.js").Address} Address */
/** @typedef {import("./operations.js").Splice} Splice */
/** @typedef {import("./values.js").Value} Value */

/**
 * `removed` items at `index` were replaced by `inserted`. `local` tells whether this page did that.
 * @template Items
 * @typedef {{ index: number, removed: number, inserted: Items, local: boolean }} Change
 */

/**
 * Is told of a change at once, and before any watcher. It must not edit. If `write` fails, another change reverts this.
 * @typedef {(change: Change<any>, before: any, origin: object | undefined, write?: Promise<void>) => void} Follower
 */

/**
 * What a binding or a history needs of a sequence.
 * @typedef {object} Editor
 * @property {import("./host-client.js").HostClient} host
 * @property {(follower: Follower) => () => void} follow
 * @property {(splices: Splice[], origin: object) => Promise<void>} apply The splices must ascend.
 * @property {(index: number) => number} [shownIndex] These indices count the marks of a list; that of `value` does not.
 */

/** The milliseconds for which initial content waits for a peer's copy before it is stored. */
const INITIAL_WAIT = 5000;
/** The origin of the edits that the library makes by itself, which count as a peer's. */
const REPAIR = {};

/**
 * @template {string | readonly Value[]} Items
 * @extends {Watchable<Items, Change<Items>>}
 */
export class Sequence extends Watchable {
    #queue = new OperationQueue(true);
    #host;
    #watch = 0;
    /**
     * The latest edit until it is durable. An edit that changes nothing waits for it, because it relies on its result.
     * @type {Promise<void> | undefined}
     */
    #lastWrite;
    /** @type {import("./cursor.js").ChangeLink} */
    #lastChange = {};
    /** @type {Set<Follower>} */
    #followers = new Set();
    /**
     * What the core has. That equals `value`, unless a list has the marks of updates or moves.
     *
     * Invariant: it shares no object with `value`, which the application may change in place.
     * @type {any}
     */
    #elements;
    /**
     * The items of `value` in their true order.
     * @type {any}
     */
    #items;
    /**
     * The items of such a list.
     * @type {import("./list-items.js").Row[] | undefined}
     */
    #rows;
    #address;
    #empty;
    #codec;
    /**
     * Exists while `value` is initial content that is not stored, and ends what waits to store it.
     * @type {(() => void) | undefined}
     */
    #endInitial;

    /**
     * @param {Address} address
     * @param {"text" | "list"} type
     * @param {Items} empty
     * @param {{ encode(items: any): any, decode(encoded: any): Items }} codec
     */
    constructor(address, type, empty, codec) {
        super(/** @type {Items} */ (empty.slice()), address.host);
        this.#host = address.host;
        this.#address = address;
        this.#elements = this.#items = this.#empty = empty;
        this.#codec = codec;
        /**
         * @protected
         * @type {Editor}
         */
        this.editor = {
            host: address.host,
            shownIndex: (index) => this.#shownIndex(index),
            follow: (follower) => (this.#followers.add(follower), () => void this.#followers.delete(follower)),
            apply: async (splices, origin) => {
                const encoded = splices.map((splice) => ({ ...splice, inserted: codec.encode(splice.inserted) }));
                await this.inOrder(() => this.send(encoded, origin));
            },
        };
        /** @readonly */
        this.repairs = new SequenceRepairs(address, {
            ready: this.ready,
            elements: () => this.#elements,
            position: (index) => this.#position(index),
            locate: (position) => this.#locate(position, (index) => index),
            apply: (splices) => this.editor.apply(splices, REPAIR),
        });
        this.#host
            .watch(
                (call) => ["sequence.watch", (this.#watch = call), address.describe(type)],
                (message) => {
                    const splices = this.#queue.receive(message);
                    if (message.operation) this.#host.post(["sequence.edit", this.#watch, this.#queue.send()]);
                    if (splices.length > 0) this.#dropInitial();
                    this.#apply(splices, false);
                    this.markLoaded();
                },
            )
            .catch((error) => {
                this.markFailed(error);
                this.#host.report(error);
            });
        address.watchDeletion(() => this.#clear());
        address.deletions.add(address, (changes) => this.#remnant(changes), true);
    }

    /**
     * @param {number} index
     * @param {number} [count]
     */
    delete(index, count = 1) {
        return this.edit(() => ({ index, removed: count, inserted: this.#empty }));
    }

    /**
     * Returns a place in `value` that stays after the same item, whoever edits.
     * @param {number} index
     */
    cursor(index) {
        this.check({ index, removed: 0, inserted: this.#empty });
        return new Cursor(index, this.#lastChange);
    }

    /**
     * Returns a text that names the place at this index on every node, also after a reload; see `locate`.
     * @param {number} index
     * @returns {Promise<string>}
     */
    position(index) {
        return this.inOrder(() => {
            this.check({ index, removed: 0, inserted: this.#empty });
            return this.#position(this.#rows && index > 0 ? this.#rows[index - 1].place + 1 : index);
        });
    }

    /**
     * Returns a cursor at a position; `undefined` if the item before it has not arrived at this node.
     * @param {string} position
     * @returns {Promise<Cursor | undefined>}
     */
    async locate(position) {
        checkName(position, "a position");
        return this.inOrder(() =>
            this.#locate(position, (index) => new Cursor(this.#shownIndex(index), this.#lastChange)),
        );
    }

    /**
     * Gives it content that appears once, however many devices do this, unless it has or had any. `value` shows it when
     * this resolves.
     * @param {Items} content
     */
    async initialize(content) {
        checkArgument(
            typeof content === typeof this.#empty && content?.length >= 0,
            "initialize() takes the whole value",
        );
        const inserted = this.#codec.encode(content);
        await this.inOrder(() => {
            if (this.#elements.length > 0 || inserted.length === 0 || this.repairs.isSeeded) return;
            // Most visitors are about to receive it from a peer, and a second copy would show until it is repaired.
            const store = () => this.#host.trackRepair((async () => this.#storeInitial())());
            const timer = setTimeout(store, INITIAL_WAIT);
            const stops = ["synced", "leaving"].map((name) => this.#host.handle(name, store));
            stops.push(
                this.repairs.onSeeded(() => this.#dropInitial()),
                () => clearTimeout(timer),
            );
            this.#endInitial = () => ((this.#endInitial = undefined), stops.forEach((stop) => stop()));
            this.#apply([{ index: 0, removed: 0, inserted }], false);
        });
    }

    /** Begins to record this page's edits, so that they can be undone without touching those of others. */
    history() {
        return new History(this.editor);
    }

    /**
     * Applies the splice that `make` returns, as soon as the stored value is loaded.
     * @protected
     * @param {(length: number) => Splice} make
     * @returns {Promise<void>}
     */
    edit(make) {
        return this.inOrder(() => {
            const splice = make(this.#items.length);
            this.check(splice);
            const [{ index, removed }, rows] = [splice, this.#rows];
            if (!rows) return this.send([splice]);
            if (removed > 0) return this.send(removal(this.#elements, rows.slice(index, index + removed)));
            return this.send([{ ...splice, index: placeAt(this.#elements, rows, index) }]);
        });
    }

    /**
     * Applies the splices that `make` returns for the elements of the core, if there is an item at each index.
     * @protected
     * @param {number[]} indices
     * @param {(elements: any, writer: string) => Splice[]} make
     * @returns {Promise<void>}
     */
    editElements(indices, make) {
        return this.inOrder(() => {
            for (const index of indices) this.check({ index, removed: 1, inserted: this.#empty });
            return this.send(make(this.#elements, this.#host.id));
        });
    }

    /** @param {number} index One among the elements. */
    #position(index) {
        return this.#host.request((call) => ["sequence.position", this.#watch, this.#queue.send(), call, index]);
    }

    /** @type {<Result>(position: string, convert: (index: number) => Result) => Promise<Result | undefined>} */
    #locate(position, convert) {
        return this.#host.request(
            (call) => ["sequence.locate", this.#watch, position, call],
            (reply) => (reply ? convert(this.#queue.receiveIndex(reply, reply.index)) : undefined),
        );
    }

    #storeInitial() {
        if (!this.#endInitial) return undefined;
        this.#address.checkWritable();
        this.#endInitial();
        const write = this.#post([{ index: 0, removed: 0, inserted: this.#codec.encode(this.#elements) }]);
        return Promise.all([write, this.repairs.noteSeed()]);
    }

    #dropInitial() {
        if (!this.#endInitial) return;
        this.#endInitial();
        this.#apply([{ index: 0, removed: this.#elements.length, inserted: this.#empty }], false);
    }

    /** @param {number} index One among the elements. */
    #shownIndex(index) {
        return this.#rows?.filter(({ place }) => place < index).length ?? index;
    }

    /** @type {import("./deletions.js").Remnant} */
    #remnant(changes) {
        const delta = toSplices(changes.map(fromSplices).reduce(compose, []));
        /** @type {Splice[]} */
        const splices = [];
        let [kept, end] = [this.#elements.slice(0, 0), 0];
        for (const { index, inserted } of [...delta, { index: this.#elements.length, inserted: "" }]) {
            splices.push({ index: end - kept.length, removed: index - end, inserted: this.#empty });
            kept = kept.concat(this.#elements.slice(end, index));
            end = index + inserted.length;
        }
        return {
            hasShrunk: delta.some(({ removed }) => removed > 0),
            lost: kept.length === 0 ? undefined : this.#rows ? rowsOf(kept).map(({ value }) => value) : kept,
            remove: async () => this.send(splices),
        };
    }

    /**
     * @protected
     * @param {Splice[]} splices
     * @param {object} [origin]
     * @param {{ before?: () => Promise<unknown> | undefined, after?: () => Promise<unknown> }} notes
     * @returns {Promise<any> | undefined}
     */
    send(splices, origin, { before, after } = {}) {
        const changes = splices.filter(({ removed, inserted }) => removed > 0 || inserted.length > 0);
        if (changes.length === 0) return this.#lastWrite;
        this.#address.checkWritable();
        const [initial, first, write, last] = this.#host.postTogether(
            () => /** @type {const} */ ([this.#storeInitial(), before?.(), this.#post(changes), after?.()]),
        );
        if (initial) this.#host.trackRepair(initial);
        this.#apply(changes, origin !== REPAIR, origin, write);
        return first || last ? Promise.all([write, this.#host.track(Promise.all([first, last]))]) : write;
    }

    /** @param {Splice[]} splices */
    #post(splices) {
        const message = this.#queue.send(fromSplices(splices));
        const write = this.#host.track(this.#host.request((call) => ["sequence.edit", this.#watch, message, call]));
        const finish = () => void (this.#lastWrite === write && (this.#lastWrite = undefined));
        (this.#lastWrite = write).then(finish, finish);
        return write;
    }

    /** Follows the deletion of a map key above, so that later edits do not build on items that are gone. */
    #clear() {
        if (!this.isLoaded) return this.catchUp();
        this.#dropInitial();
        if (this.#elements.length === 0 || this.#host.isStopped) return;
        const all = { index: 0, removed: this.#elements.length, inserted: this.#empty };
        this.#host.post(["sequence.assume", this.#watch, this.#queue.send(fromSplices([all]))]);
        this.#apply([all], true);
    }

    /**
     * @protected
     * @param {Splice} splice
     */
    check({ index, removed }) {
        const items = /** @type {string | Value[]} */ (this.#items);
        checkArgument(
            Number.isInteger(index) &&
                Number.isInteger(removed) &&
                index >= 0 &&
                removed >= 0 &&
                index + removed <= items.length,
            `${removed} items at index ${index} are not within the length ${items.length}`,
        );
        checkArgument(
            !splitsCharacter(items, index) && !splitsCharacter(items, index + removed),
            "an index is inside a character",
        );
        checkArgument(
            removed === 0 || items[index] === this.current[index],
            "`value` was reordered in place, so its indices are not those of the list; sort a copy",
        );
    }

    /**
     * @param {Splice[]} splices
     * @param {boolean} local
     * @param {object} [origin]
     * @param {Promise<void>} [write]
     */
    #apply(splices, local, origin, write) {
        if (splices.length === 0) return;
        this.#address.deletions.note(this.#address, splices);
        let changes = splices.map(({ index, removed, inserted }) => ({
            index,
            removed,
            inserted: inserted.length > 0 ? this.#codec.decode(inserted) : this.#empty,
            local,
        }));
        if (changes.some(({ inserted }) => Array.isArray(inserted) && inserted.some(isItemMark)))
            this.#rows ??= rowsOf(this.#elements);
        const versions = changes.map((change) => {
            for (const follower of this.#followers) follower(change, this.#elements, origin, write);
            return (this.#elements = applySplices(this.#elements, [change]));
        });
        const before = this.#rows;
        if (before) {
            const rows = (this.#rows = rowsOf(this.#elements));
            changes = rowChanges(before, rows, changes).map((change) => ({ ...change, local }));
            for (const { id, lost } of local ? [] : losingUpdates(rows, this.#elements))
                this.#address.reportLoss(lost, id);
        }
        this.publishAll(
            changes.map((change, number) => {
                const { index, removed, inserted } = change;
                this.#lastChange = this.#lastChange.next = { index, removed, added: inserted.length };
                if (typeof inserted === "string") return [(this.#items = versions[number]), change];
                const shown = { ...change, inserted: /** @type {any} */ (inserted.map(copyOf)) };
                this.#items = applySplices(this.#items, [shown]);
                return [this.#items.slice(), shown];
            }),
        );
    }
}

/** @param {Value} item */
function copyOf(item) {
    try {
        return typeof item === "object" ? structuredClone(item) : item;
    } catch {
        // A peer's item may nest deeper than the stack allows, which must not make a read fail.
        return item;
    }
}

const LIST_CODEC = {
    encode: (/** @type {Value[] | ""} */ values) => Array.from(values, encodeValue),
    decode: (/** @type {Uint8Array[]} */ elements) => elements.map(decodeValue),
};

const TEXT_CODEC = {
    encode: (/** @type {string} */ text) => (checkName(text, "a text"), text),
    decode: (/** @type {string} */ text) => text,
};

/**
 * A list whose concurrent insertions do not interleave.
 * @template [Element=Value]
 * @extends {Sequence<readonly Element[]>}
 */
export class List extends Sequence {
    /** @param {Address} address */
    constructor(address) {
        super(address, "list", [], LIST_CODEC);
    }

    /**
     * @param {number} index
     * @param {Element[]} values
     */
    async insert(index, ...values) {
        const inserted = LIST_CODEC.encode(values);
        await this.edit(() => ({ index, removed: 0, inserted }));
    }

    /** @param {Element[]} values */
    async push(...values) {
        const inserted = LIST_CODEC.encode(values);
        await this.edit((length) => ({ index: length, removed: 0, inserted }));
    }

    /**
     * Changes an item, which keeps its identity. Concurrent updates of different fields are all kept.
     * @param {number} index
     * @param {Element | Partial<Element>} value For an object, the fields to write; `undefined` deletes one. Any other
     *     value replaces the item's.
     */
    async update(index, value) {
        // The edit may have to wait for the stored value, and the caller may change its object meanwhile.
        const copy = decodeValue(encodeValue(value));
        const change = isPlainObject(value) ? { ...value, ...copy } : copy;
        await this.editElements([index], (elements, writer) =>
            update(elements, rowsOf(elements)[index], writer, change),
        );
    }

    /**
     * Moves an item, together with concurrent updates of it. Of concurrent moves, one counts.
     * @param {number} from
     * @param {number} to The index that it has afterwards.
     */
    move(from, to) {
        return this.editElements([from, to], (elements, writer) => {
            const rows = rowsOf(elements);
            const place = placeAt(elements, rows, to > from ? to + 1 : to);
            return from === to ? [] : move(elements, rows[from], writer, place);
        });
    }
}

/**
 * A text whose concurrently typed runs do not interleave. Its indices are those of a JavaScript string.
 * @extends {Sequence<string>}
 */
export class SharedText extends Sequence {
    /**
     * The text that the page has last read or set, with its own edits since.
     * @type {string | undefined}
     */
    #seen;
    /**
     * The one that it has read outside a watcher, which a form may still hold while a watcher shows later ones.
     * @type {string | undefined}
     */
    #draft;
    /**
     * The last `set` with a base. A form that saves again has made its text of that one.
     * @type {{ base: string, text: string } | undefined}
     */
    #saved;
    #isNested;

    /** @param {Address} address */
    constructor(address) {
        super(address, "text", "", TEXT_CODEC);
        this.#isNested = address.names.length > 1;
        this.editor.follow((change, before) => {
            if (before === this.#saved?.base) this.#saved = undefined;
            // Until the text is loaded, this page's deletion of a key above it comes from the core.
            if (!change.local && this.isLoaded) return;
            if (before === this.#draft) this.#draft = undefined;
            if (before === this.#seen) this.#seen = applySplices(before, [change]);
        });
    }

    get value() {
        if (this.isLoaded) this.#seen = this.current;
        if (this.isLoaded && !isInWatcher()) this.#draft = this.current;
        return this.current;
    }

    /** @param {(value: string, change?: Change<string>) => void} watcher */
    watch(watcher) {
        checkArgument(typeof watcher === "function", "watch() takes a function");
        return super.watch((value, change) => watcher((this.#seen = value), change));
    }

    /**
     * @param {number} index
     * @param {string} text
     */
    insert(index, text) {
        return this.replace(index, 0, text);
    }

    /**
     * Deletes and inserts in one edit.
     * @param {number} index
     * @param {number} count
     * @param {string} text
     */
    async replace(index, count, text) {
        checkName(text, "a text");
        const splice = { index, removed: count, inserted: text };
        await this.inOrder(() => (this.check(splice), this.#replace([splice])));
    }

    /**
     * Replaces the words in which `text` differs from the text that it was made of. What has arrived since stays.
     * @param {string} text
     * @param {number | { caret?: number, base?: string }} [options] `caret`, or a number alone, is where the user's
     *     change ends in `text`. `base` is what it was made of; by default, what this page has last read or set.
     */
    async set(text, options = {}) {
        checkName(text, "a text");
        const { caret, base } =
            typeof options === "number"
                ? { caret: options, base: undefined }
                : checkedOptions(options ?? {}, "set", ["caret", "base"]);
        checkName(base ?? "", "the base");
        await this.inOrder(() => {
            const { current } = this;
            const isSavedAgain = base !== current && base === this.#saved?.base;
            const [latest, draft] = [
                (isSavedAgain ? this.#saved?.text : base) ?? this.#seen ?? current,
                base === undefined && caret === undefined && this.#draft,
            ];
            const [{ origin, changes }] = [latest, ...(draft && draft !== latest ? [draft] : [])]
                .map((origin) => ({ origin, changes: wordDifference(origin, text, caret) }))
                .sort((one, other) => sizeOf(one.changes) - sizeOf(other.changes));
            const isFirst = !current && !origin && caret === undefined && !this.#isNested && !this.repairs.isSeeded;
            [this.#seen, this.#draft] = [text, origin === latest ? undefined : text];
            const { splices, lost } = mergeChanges(origin, changes, current);
            const write = this.#replace(splices, isFirst ? () => this.repairs.noteSeed(text) : undefined);
            this.#saved = base === undefined ? undefined : { base, text };
            return lost.length > 0
                ? Promise.all([write, this.editor.host.track(this.repairs.reportLost(lost))])
                : write;
        });
    }

    /**
     * Keeps a text field and this text equal, and the selection on the same characters, until the room closes.
     * @param {HTMLTextAreaElement | HTMLInputElement} field
     * @returns {() => void} A function that stops it.
     */
    bind(field) {
        checkArgument(typeof field?.addEventListener === "function", "bind() takes an input or a textarea");
        return bindField(this, this.editor, field);
    }

    /**
     * @param {Splice[]} splices
     * @param {() => Promise<unknown>} [after]
     */
    #replace(splices, after) {
        return this.send(splices, undefined, { before: () => this.repairs.noteWords(splices), after });
    }
}

/** @param {Splice[]} splices */
function sizeOf(splices) {
    return splices.reduce((sum, { removed, inserted }) => sum + removed + inserted.length, 0);
}
