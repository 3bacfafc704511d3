// The core runs in a worker, because a hidden page's timers fire only once a second.
import { Host } from "./host.js";
import { eraseIndexedDBStore, openIndexedDBStore, prepareStorage } from "./indexeddb-store.js";

const host = new Host({
    post: (items) => postMessage(items),
    openStore: openIndexedDBStore,
    eraseStore: eraseIndexedDBStore,
    WebSocket,
});
self.onmessage = ({ data }) => host.receive(data);
prepareStorage();
