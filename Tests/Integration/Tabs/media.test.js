import assert from "node:assert/strict";

/** Plays the streams that arrive in `window.videos`, by sender. */
function playStreams() {
    window.videos = {};
    window.room.on("stream", (stream, from) => {
        window.videos[from] = Object.assign(document.createElement("video"), {
            srcObject: stream,
            autoplay: true,
            muted: true,
        });
        document.body.append(window.videos[from]);
    });
    window.room.on(
        "streamend",
        (stream, from) => window.videos[from]?.srcObject === stream && delete window.videos[from],
    );
}

/** Whether frames of a sender's current stream were decoded, and its audio arrived. */
async function receives(from) {
    const tracks = window.videos[from]?.srcObject.getTracks() ?? [];
    const receivers = window.connections.flatMap((rtc) => (rtc.signalingState === "closed" ? [] : rtc.getReceivers()));
    const own = receivers.filter(({ track }) => tracks.includes(track));
    const reports = (await Promise.all(own.map((receiver) => receiver.getStats()))).flatMap((stats) => [
        ...stats.values(),
    ]);
    return (
        reports.some(({ framesDecoded }) => framesDecoded >= 3) &&
        reports.some(
            ({ type, kind, packetsReceived }) => type === "inbound-rtp" && kind === "audio" && packetsReceived >= 3,
        )
    );
}

export const tests = {
    async "audio and video reach the chosen peers, also late ones, and stop when told"(t) {
        const { link } = await t.hub();
        const open = async (browser) => {
            const tab = await t.tab(browser, link);
            await tab.run(playStreams);
            return tab;
        };
        const start = (to) =>
            window.room.media.start({
                audio: true,
                video: { width: 160, height: 120, frameRate: 10 },
                to: to ?? undefined,
            });
        const senders = () => Object.keys(window.videos).sort();
        const [chromium, firefox] = [await open("chromium"), await open("firefox")];
        await chromium.until(() => window.room.status.links === 1);
        await Promise.all([chromium.run(start, firefox.id), firefox.run(start)]);
        await firefox.until(receives, chromium.id);
        await chromium.until(receives, firefox.id);

        const late = await open("chromium");
        await late.until(receives, firefox.id);
        await late.until(() => window.room.status.links === 2);
        assert.ok(!(await late.run(senders)).includes(chromium.id));

        const reports = await chromium.run((id) => {
            const reports = [];
            window.room.on("media", ({ receivers, blocked }) => reports.push([receivers, blocked]));
            window.room.media.block(id);
            window.room.media.block(id);
            window.room.media.sendTo();
            return reports;
        }, firefox.id);
        assert.deepEqual(reports, [
            [[], [firefox.id]],
            [[late.id], [firefox.id]],
        ]);
        await late.until(receives, chromium.id);
        await firefox.untilEqual(senders, []);
        await chromium.run((id) => window.room.media.allow(id), firefox.id);
        await firefox.until(receives, chromium.id);

        assert.deepEqual(
            await chromium.run(async () => {
                const { media } = window.room;
                const { cameras, microphones } = await media.devices();
                return [
                    media.toggleAudio(),
                    media.status.video,
                    media.toggleVideo(false),
                    media.toggleAudio(),
                    cameras.length > 0,
                    microphones.length > 0,
                ];
            }),
            [false, true, false, true, true, true],
        );
        assert.equal(
            await chromium.run(() =>
                window.codeOf(() => window.room.media.start({ video: { deviceId: { exact: "none" } } })),
            ),
            "no-device",
        );

        await firefox.run(() => window.room.media.stop());
        await late.untilEqual(senders, [chromium.id]);
        await chromium.run(() => window.room.leave());
        await late.untilEqual(senders, []);
        await late.until((id) => window.events.leave.includes(id), chromium.id);
    },
};
