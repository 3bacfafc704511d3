// The types that both entries export.

/** @typedef {import("./channel.js").Channel} Channel */
/** @typedef {import("./channel.js").ChannelOperation} ChannelOperation */
/** @typedef {import("./channel-room.js").ChannelRoom} ChannelRoom */
/** @typedef {import("./closed-channel.js").ClosedChannel} ClosedChannel */
/** @typedef {import("./conflicts.js").Conflict} Conflict */
/** @typedef {import("./conflicts.js").Conflicts} Conflicts */
/** @typedef {import("./crdts.js").Counter} Counter */
/** @typedef {import("./cursor.js").Cursor} Cursor */
/** @typedef {import("./history.js").History} History */
/** @typedef {import("./session.js").JoinOptions} JoinOptions */
/** @typedef {import("./closed-channel.js").Member} Member */
/** @typedef {import("./peer.js").Peer} Peer */
/** @typedef {import("./channel.js").Presence} Presence */
/** @typedef {import("./sequences.js").SharedText} SharedText */
/** @typedef {import("./channel-room.js").Signal} Signal */
/** @typedef {import("./channel-room.js").Status} Status */
/** @typedef {import("./values.js").Value} Value */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./sequences.js").List<Item>} List
 */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./crdts.js").Log<Item>} Log
 */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./crdts.js").LogEntry<Item>} LogEntry
 */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./crdts.js").Register<Item>} Register
 */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./shared-map.js").SharedMap<Item>} SharedMap
 */

/**
 * @template [Item=import("./values.js").Value]
 * @typedef {import("./crdts.js").SharedSet<Item>} SharedSet
 */

/**
 * @template [Items=string]
 * @typedef {import("./sequences.js").Change<Items>} Change
 */

export {};
