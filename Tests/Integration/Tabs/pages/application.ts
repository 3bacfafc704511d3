// Compiled against the installed declarations. Each line under `@ts-expect-error` must be rejected.
import { chain, join, MeshError, observe, Peer, SharedMap, SharedText } from "mesh-room";
import { join as joinChannels } from "mesh-room/channels";
import { useRoom, useSharedState, useValue } from "mesh-room/react";

export async function main(link: string, field: HTMLTextAreaElement) {
    const room = await join(link, { name: "Ada" });
    room.on("join", (peer: Peer) => peer.name.length).on("error", (error: MeshError) => error.code.length);
    const doc = room.channel("doc");
    doc.text("text").watch((text, change) => text.length + (change?.inserted.length ?? 0));
    doc.text("text").bind(field);
    const count: number = doc.map("likes").counter("ada").value;
    (await observe<{ count: number }>(doc.map("app"))).count = count;
    await chain(room.state).get("users").put({ ada: 36 });
    await room.media.start({ video: true, to: room.peers.map((peer) => peer.id) });
    const plans = room.closedChannel("plans", room.key);
    await plans.add(plans.members.value[0].key, plans.role ?? "reader");
    const [score, setScore] = useSharedState(useRoom(link).room, "score", 0);
    await setScore(score + (useValue(doc.counter("count")) ?? 0));
    const manual = await joinChannels(link, { signalling: "manual", trickle: true });
    manual.on("signal", ({ text }) => room.receiveSignal(text));
    (await room.sync({ timeout: 1000, channels: [doc, plans] })).includes(room.status.network);
    const todos: SharedMap<{ title: string }> = doc.map<{ title: string }>("todos");
    const body: SharedText = todos.text("body");
    const index: number | undefined = (await body.locate(await body.position(0)))?.index ?? body.history().undo();
    await doc.list<number>("list").push(index ?? todos.get("milk")?.title.length ?? 0);
    doc.log<string>("log").watch((entries) => entries[0].value.toUpperCase());

    // @ts-expect-error
    await join(link, { signalling: "none" });
    // @ts-expect-error
    await todos.set("milk", { title: 1 });
    // @ts-expect-error
    await room.topic<string>("moves").send(4);
    // @ts-expect-error
    await doc.register<string>("last").set(4);
    // @ts-expect-error
    room.on("jion", () => {});
    // @ts-expect-error
    await doc.counter("count").add("1");
    // @ts-expect-error
    await join(link, { nmae: "Ada" });
    // @ts-expect-error
    (await joinChannels(link)).state;
}
