// A call: each tab that joins sends its camera and microphone to all others.
import { element, find } from "../common/dom.js";
import { enter, listPeers, nameOf, tag } from "../common/page.js";

const room = await enter();
/** @type {Map<MediaStream, HTMLElement>} */
const tiles = new Map();
/** @type {MediaStream | undefined} */
let own;
let isOpening = false;
listPeers(room, find("peers"));

/**
 * @param {MediaStream} stream
 * @param {string} from
 */
function addTile(stream, from) {
    removeTile(stream);
    // Without `playsinline`, an iPhone plays each video on the full screen.
    const video = element("video", { autoplay: "", playsinline: "" });
    video.srcObject = stream;
    const caption = element("figcaption", {}, tag(from, nameOf(room, from)));
    const tile = element("figure", { class: from === room.id ? "own" : undefined }, video, caption);
    tiles.set(stream, tile);
    find("tiles").append(tile);
    render();
}

/** @param {MediaStream} stream */
function removeTile(stream) {
    tiles.get(stream)?.remove();
    tiles.delete(stream);
}

function render() {
    const { audio, video } = room.media.status;
    for (const id of ["with-video", "with-audio"]) {
        find(id).hidden = Boolean(own);
        find(id, HTMLButtonElement).disabled = isOpening;
    }
    for (const id of ["microphone", "hang-up"]) find(id).hidden = !own;
    find("camera").hidden = !own?.getVideoTracks().length;
    find("microphone").textContent = audio ? "Mute" : "Unmute";
    find("camera").textContent = video ? "Hide video" : "Show video";
    // Browsers play sound only after a click, so a tab is silent until it joins.
    for (const player of document.querySelectorAll("video")) player.muted = !own || player.srcObject === own;
}

/** @param {boolean} video */
async function joinCall(video) {
    isOpening = true;
    render();
    try {
        own = await room.media.start({ audio: true, video });
        addTile(own, room.id);
    } finally {
        isOpening = false;
        render();
    }
}

room.on("stream", addTile).on("streamend", removeTile).on("media", render);
find("with-video").onclick = () => joinCall(true);
find("with-audio").onclick = () => joinCall(false);
find("microphone").onclick = () => room.media.toggleAudio();
find("camera").onclick = () => room.media.toggleVideo();
find("hang-up").onclick = () => {
    if (own) removeTile(own);
    own = undefined;
    room.media.stop();
    render();
};
