// The application of a generated story, in a page or in Node.js. It uses only the library's public API, acts as a user
// would, and reports what that user has seen go wrong.

const characters = (text) => [...text];

export class Application {
    faults = [];
    errors = [];
    messages = [];
    /** What the user has selected, and the character before the selection. */
    selection = { selected: "", anchor: undefined };
    /** What the user has typed and deleted since the field was bound, and the last input. */
    own = new Set();
    lastTyped = "";

    constructor(library, field) {
        Object.assign(this, { library, field });
    }

    async join(link, options) {
        this.room = await this.library.join(link, options);
        this.room.on("error", ({ message }) => this.errors.push(message));
        this.room.on("message", (message) => this.messages.push(message.id));
        const doc = this.room.channel("doc");
        Object.assign(this, { text: doc.text("text"), log: doc.log("log"), list: doc.list("list") });
        this.objects = this.library.chain(doc.map("objects"));
        this.objects.map().on((object, key) => this.checkWhole(object, key));
        // Like a page that runs its start again, it does not stop the former binding.
        this.text.bind(this.field);
        await Promise.all([this.text.ready, this.log.ready, this.list.ready, this.objects.val()]);
        [this.own, this.lastTyped] = [new Set(), ""];
        this.select(0, 0);
        return this.room.id;
    }

    async visit(link) {
        this.room = await this.library.join(link);
        this.room.on("error", ({ message }) => this.errors.push(message));
    }

    checkWhole(object, key) {
        if (object === undefined) return;
        const names = Object.keys(object).filter((name) => !["id", "token", "size", "update"].includes(name));
        const isWhole = names.length === object.size && names.every((name) => object[name].token === object.token);
        if (!isWhole || (object.update && !object.update.startsWith(object.token)))
            this.faults.push(`nobody wrote the object ${key}: ${JSON.stringify(object).slice(0, 200)}`);
    }

    /** Returns the index of the character boundary at a fraction of the text. */
    boundary(fraction) {
        const all = characters(this.field.value);
        return all.slice(0, Math.floor(fraction * (all.length + 1))).join("").length;
    }

    select(fraction, count) {
        const start = this.boundary(fraction);
        const selected = characters(this.field.value.slice(start)).slice(0, count).join("");
        this.field.setSelectionRange(start, start + selected.length);
        this.selection = { selected, anchor: characters(this.field.value.slice(0, start)).pop() };
    }

    /** Replaces the selection, or without text and selection presses backspace. Returns the change. */
    input(text, inputType = "insertText") {
        const { field } = this;
        const { selected, anchor } = this.selection;
        let start = field.selectionStart;
        const end = field.selectionEnd;
        const before = characters(field.value.slice(0, start)).pop();
        // Others may write between the selected characters, but not around them.
        const [first, last] = [characters(selected)[0], characters(selected).pop()];
        const ends = [first, last].map((character) => field.value.indexOf(character));
        const isWider = selected
            ? ends.every((index) => index >= 0) &&
              (start < ends[0] || end > field.value.lastIndexOf(last) + last.length)
            : end > start;
        if (isWider) this.faults.push(`the selection has grown to ${end - start} characters`);
        const isAnchored = !selected && this.isOriginal(anchor);
        if (isAnchored && before !== anchor)
            this.faults.push(`the caret has moved from after ${anchor} to after ${before}`);
        if (!text && start === end) start -= before?.length ?? 0;
        const deleted = field.value.slice(start, end);
        const isComposing = inputType === "insertCompositionText";
        field.dispatchEvent(Object.assign(new Event("beforeinput"), { inputType, isComposing }));
        field.setRangeText(text, start, end, "end");
        field.dispatchEvent(Object.assign(new Event("input"), { inputType, isComposing }));
        for (const character of deleted + text) this.own.add(character);
        if (text || deleted) this.lastTyped = text;
        this.selection = { selected: "", anchor: characters(field.value.slice(0, start + text.length)).pop() };
        return { index: start, deleted, inserted: text };
    }

    /** Whether a character is there, and is not a copy that an undo has made. */
    isOriginal(character) {
        return character !== undefined && this.field.value.includes(character) && !this.restored?.includes(character);
    }

    noteRestored(restored) {
        this.restored = restored;
    }

    /** Types with an input method, during which changes of others may arrive. */
    async compose(text, milliseconds, isInterrupted) {
        this.field.dispatchEvent(new Event("compositionstart"));
        const change = this.input(text, "insertCompositionText");
        await new Promise((resolve) => setTimeout(resolve, milliseconds));
        // A browser reports no end if a script has interrupted it.
        this.field.dispatchEvent(new Event(isInterrupted ? "blur" : "compositionend"));
        return change;
    }

    /** Presses undo or redo, and returns the characters that have gone and come. */
    revert(isRedo) {
        const before = this.field.value;
        const key = Object.assign(new Event("keydown", { cancelable: true }), {
            key: "z",
            ctrlKey: true,
            shiftKey: isRedo,
        });
        this.field.dispatchEvent(key);
        const count = (text, character) => text.split(character).length;
        const [deleted, inserted] = [
            [before, this.field.value],
            [this.field.value, before],
        ].map(([text, other]) =>
            characters(text)
                .filter((character) => count(text, character) > count(other, character))
                .join(""),
        );
        if (characters(deleted + inserted).some((character) => !this.own.has(character)))
            this.faults.push("an undo has changed what another user wrote");
        if (!isRedo && characters(this.lastTyped).some((character) => this.isOriginal(character)))
            this.faults.push("an undo has left what was typed last");
        this.lastTyped = "";
        const { selectionStart: start, selectionEnd: end, value } = this.field;
        this.selection = { selected: value.slice(start, end), anchor: characters(value.slice(0, start)).pop() };
        return { deleted, inserted };
    }

    /** Inserts at several places by a script, and returns the changes. */
    async paste(pieces) {
        const changes = [];
        await Promise.all(
            pieces.map(([fraction, inserted]) => {
                changes.push({ index: this.boundary(fraction), deleted: "", inserted });
                return this.text.insert(changes.at(-1).index, inserted);
            }),
        );
        return changes;
    }

    /** Resolves once what was typed is durable. */
    async save() {
        await this.text.insert(0, "");
    }

    async burst(tokens) {
        await Promise.all(tokens.flatMap((token) => [this.log.append(token), this.list.push(token)]));
    }

    async assign(key, token, size) {
        const fields = Array.from({ length: size }, (_, number) => [`${token}.${number}`, { token }]);
        await this.objects.get(key).put({ id: token, token, size, ...Object.fromEntries(fields) });
    }

    /** Returns the new value of the field, unless there is no object. */
    async update(key, token) {
        const object = await this.objects.get(key).val();
        if (!object) return undefined;
        await this.objects.get(key).update({ update: `${object.token} ${token}` });
        return `${object.token} ${token}`;
    }

    async remove(key) {
        await this.objects.get(key).delete();
    }

    /** Returns whether the write was accepted. */
    setState(key) {
        return this.room.state.set(key, true).then(
            () => true,
            (error) => (error.code === "clock" ? false : Promise.reject(error)),
        );
    }

    async position(fraction) {
        return [this.boundary(fraction), await this.text.position?.(this.boundary(fraction))];
    }

    async locate(position) {
        return (await this.text.locate(position))?.index;
    }

    invite(role) {
        return this.room.invite({ role });
    }

    /** Returns the ids of the peers that count; `undefined` if it has failed. */
    sync(options) {
        return this.room.sync(options).catch((error) => {
            if (!["unavailable", "unsynced"].includes(error.code)) throw error;
            this.syncFailure = error.message;
        });
    }

    describe() {
        const { id, status, peers } = this.room;
        const links = peers.map((peer) => [peer.id, peer.link, peer.problem?.code]);
        return JSON.stringify([id, status.hub, links, this.syncFailure, this.errors.slice(-3)]);
    }

    peers() {
        return this.room.peers.map(({ id }) => id);
    }

    /** Broadcasts, leaves, and returns the messages that the promises say were delivered, and to whom. */
    async leave(ids = [], size = 0) {
        const [sent, receivers] = [[], this.peers()];
        for (const id of ids)
            await this.room.send({ id, padding: "x".repeat(size) }).then(
                () => sent.push(id),
                () => {},
            );
        const isDelivered = await this.room.leave().then(
            () => true,
            (error) => (error.code === "undeliverable" ? false : Promise.reject(error)),
        );
        return { sent: isDelivered ? sent : [], receivers };
    }

    async view() {
        if (this.field.value !== this.text.value) this.faults.push("the field differs from the text");
        return {
            text: this.text.value,
            log: this.log.value.map(({ value }) => value),
            list: this.list.value,
            objects: await this.objects.val(),
            state: this.room.state.keys(),
        };
    }

    report() {
        return { faults: this.faults.splice(0), messages: this.messages };
    }
}
