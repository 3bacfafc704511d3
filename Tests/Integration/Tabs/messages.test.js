import assert from "node:assert/strict";
import { linkedPrograms } from "./support/programs.js";
import { until, untilEqual } from "./support/wait.js";

function listen(room) {
    const messages = [];
    room.on("message", (data, from, details) => messages.push({ data, from, ...details }));
    return messages;
}

export const tests = {
    async "a direct message waits for a listener, has an id, and can be sealed"(t) {
        const { RTCPeerConnection: Connection } = await import("../Rooms/stand-ins.js");
        let traffic = "";
        class RTCPeerConnection extends Connection {
            createDataChannel() {
                const channel = super.createDataChannel();
                const { send } = channel;
                channel.send = (bytes) => ((traffic += Buffer.from(bytes).toString("latin1")), send(bytes));
                return channel;
            }
        }
        const [sender, receiver] = await linkedPrograms(t, 2, { RTCPeerConnection });
        const [from, to, confirmed] = [sender.id, receiver.id, []];
        receiver.topic("later").subscribe(() => {});
        const once = new Promise((resolve) => receiver.once("message", resolve));
        const posts = ["first text", "sealed text", "third text"].map((text, index) =>
            sender.post(text, { to, sealed: index === 1 }).finally(() => confirmed.push(text)),
        );
        await sender.topic("later").send(1, { to });
        assert.equal(await once, "first text");
        await untilEqual(() => confirmed, ["first text"]);

        const messages = listen(receiver);
        const ids = [...(await Promise.all(posts)), await sender.post("to all")];
        await untilEqual(
            () => messages,
            [
                { data: "sealed text", from, id: ids[1], direct: true, sealed: true },
                { data: "third text", from, id: ids[2], direct: true, sealed: false },
                { data: "to all", from, id: ids[3], direct: false, sealed: false },
            ],
        );
        assert.deepEqual([traffic.includes("third text"), traffic.includes("sealed text")], [true, false]);
        await assert.rejects(sender.send(1, { sealed: true }), { code: "bad-argument" });
        assert.equal(new Set([...ids, await (await sender.reload()).post("after a reload")]).size, 5);
    },

    async "a blocked peer has no link, and is neither seen nor heard until it is unblocked"(t) {
        const [room, pest, third] = await linkedPrograms(t, 3);
        const [messages, overheard, events] = [listen(room), listen(pest), []];
        const [doc, theirs] = [room, pest, third].map((each) => each.channel("doc"));
        room.on("leave", ({ id }, { code }) => events.push([id, code]));
        await theirs.presence.set("here");
        await until(() => doc.presence.value[pest.id]);
        await room.block(pest.id);
        assert.deepEqual([events, room.blocked, room.peer(pest.id)], [[[pest.id, "blocked"]], [pest.id], undefined]);
        await assert.rejects(room.send(1, { to: pest.id }), { code: "blocked" });
        for (const id of [room.id, pest.key, pest]) await assert.rejects(room.block(id), { code: "bad-argument" });

        await until(() => pest.peer(room.id)?.link === "forwarded");
        await Promise.all([pest.send("noise"), theirs.presence.set("still here"), room.send("private")]);
        await theirs.counter("edits").add();
        await until(() => doc.counter("edits").value === 1);
        assert.deepEqual([doc.presence.value[pest.id], room.status.links], [undefined, 1]);

        await room.unblock(pest.id);
        await until(() => room.peer(pest.id)?.link === "direct" && doc.presence.value[pest.id] === "still here");
        await pest.send("sorry", { to: room.id });
        assert.deepEqual([messages.map(({ data }) => data), overheard, room.errors], [["sorry"], [], []]);
    },
};

export const longTests = {
    async "a direct message that nobody listens for fails, and is not delivered later"(t) {
        const [sender, receiver] = await linkedPrograms(t, 2);
        await assert.rejects(sender.send("lost", { to: receiver.id }), { code: "undeliverable" });
        const messages = listen(receiver);
        await sender.send("heard", { to: receiver.id });
        assert.deepEqual(
            messages.map(({ data }) => data),
            ["heard"],
        );
    },
};
