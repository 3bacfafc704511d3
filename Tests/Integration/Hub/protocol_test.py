"""The messages of PeerPigeon 1.1.3 and of Mesh clients, and federation."""

import asyncio
import base64
import hashlib
import hmac
import signal
import time

from harness import HubCase, address, connect, mesh, pigeon, until


class PeerPigeonTests(HubCase):
    async def pair(self, hub):
        first = await pigeon(hub, 1, colour="red")
        await first.drain()
        second = await pigeon(hub, 2)
        return first, second, await first.receive("peer-discovered"), await second.receive("peer-discovered")

    async def test_an_announcement_introduces_both_sides(self):
        first, second, to_first, to_second = await self.pair(await self.hub())
        self.assertEqual(to_first["data"], {"peerId": second.id, "isHub": False})
        self.assertEqual(to_second["data"], {"peerId": first.id, "isHub": False, "colour": "red"})
        self.assertEqual(
            [to_first[name] for name in ["fromPeerId", "targetPeerId", "networkName"]], ["system", first.id, "net"]
        )
        self.assertAlmostEqual(to_first["timestamp"], time.time() * 1000, delta=600_000)

    async def test_signals_are_forwarded_under_their_true_sender(self):
        first, second, _, _ = await self.pair(await self.hub())
        candidate = {"candidate": "c", "sdpMid": "0", "sdpMLineIndex": 0, "usernameFragment": None}
        description = {"type": "offer", "sdp": "v=0\r\n\u00e9\U0001f600" * 800}
        for kind, data in [("offer", description), ("answer", description), ("ice-candidate", candidate)]:
            await first.send(kind, data, targetPeerId=second.id, networkName="net", fromPeerId=address(9), fromKey="00")
            message = await second.receive(kind)
            del message["timestamp"]
            expected = {"fromPeerId": first.id, "targetPeerId": second.id, "networkName": "net"}
            self.assertEqual(message, {"type": kind, "data": data, **expected})

    async def test_networks_are_apart_and_the_default_is_global(self):
        hub = await self.hub()
        first, second, _, _ = await self.pair(hub)
        third = await pigeon(hub, 3, network=None)
        for target in [first.id, address(99)]:
            await third.send("offer", {}, targetPeerId=target, networkName="net")
        self.assertEqual([await third.drain(), await first.drain()], [[], []])
        # PeerPigeon's own fallback announces again.
        await first.send("announce", {}, networkName="global")
        self.assertEqual((await third.receive("peer-discovered"))["networkName"], "global")
        self.assertEqual((await second.receive("peer-disconnected"))["data"], {"peerId": first.id})

    async def test_a_goodbye_reaches_the_five_nearest_and_a_departure_all(self):
        hub = await self.hub()
        clients = [await pigeon(hub, number) for number in range(8)]
        for client in clients + clients:
            await client.drain()
        await clients[0].send("goodbye", {"peerId": clients[0].id, "reason": "done"})
        await clients[0].drain()
        kinds = [[message["type"] for message in await client.drain()] for client in clients[1:]]
        self.assertEqual(kinds, [["goodbye", "peer-disconnected"]] * 5 + [["peer-disconnected"]] * 2)
        await clients[1].socket.close()
        self.assertEqual((await clients[7].receive("peer-disconnected"))["data"], {"peerId": clients[1].id})
        self.assertEqual([event["peerId"] for event in hub.events("peerGoodbye")], [clients[0].id])
        self.assertEqual([event["totalConnections"] for event in hub.events("peerConnected")], list(range(1, 9)))
        self.assertEqual((len(hub.events("peerAnnounced")), len(hub.events("peerDisconnected"))), (8, 1))

    async def test_other_messages_are_answered_and_never_forwarded(self):
        first, second, _, _ = await self.pair(await self.hub())
        await first.send("cleanup", {})
        await first.send("ping")
        self.assertIn("timestamp", (await first.receive("pong"))["data"])
        for kind in ["connection-rejected", "cleanup-all", "ice-restart-offer", "peer-discovered", "hub-record"]:
            await first.send(kind, {}, targetPeerId=second.id, networkName="net")
            self.assertIn(kind, (await first.receive("error"))["error"])
        for text in ["{", "[]", "", "[" * 100_000]:
            await first.socket.send(text)
            await first.receive("error")
        self.assertEqual(await second.drain(), [])

    async def test_a_bad_id_and_an_id_in_use_close_with_1008(self):
        hub = await self.hub()
        first = await pigeon(hub, 1)
        for peer, words in [("", "40"), ("g" * 40, "40"), ("a" * 39, "40"), (first.id, "in use")]:
            code, reason = await (await connect(hub, peer)).closed()
            self.assertEqual(code, 1008)
            self.assertIn(words, reason)
        self.assertEqual(await first.drain(), [])

    async def test_a_shutdown_closes_with_1001_and_reports_no_departure(self):
        for number in [signal.SIGINT, signal.SIGTERM]:
            hub = await self.hub()
            first, second, _, _ = await self.pair(hub)
            hub.process.send_signal(number)
            for client in [first, second]:
                with self.assertRaisesRegex(Exception, "1001"):
                    await client.receive("none")
            await until(lambda hub=hub: hub.process.poll() is not None)
            self.assertEqual((hub.process.returncode, len(hub.events("stopped"))), (0, 1))


class MeshClientTests(HubCase):
    async def test_a_proved_key_replaces_its_stale_socket_and_a_wrong_proof_does_not(self):
        hub = await self.hub()
        stale = await mesh(hub, 1)
        await stale.receive("welcome")
        self.assertEqual(await (await mesh(hub, 1, signer=2)).closed(), (1008, "the proof of the key is invalid"))
        self.assertEqual(await stale.drain(), [])
        self.assertEqual((await (await mesh(hub, 1)).receive("welcome"))["data"]["peers"], 0)
        self.assertEqual(await stale.closed(), (1008, "the same peer has connected again"))

    async def test_signals_carry_the_key_and_a_missing_target_is_reported(self):
        hub = await self.hub()
        first, second, other = await mesh(hub, 1), await mesh(hub, 2), await pigeon(hub, 3)
        for client in [first, second, other] * 2:
            await client.drain()
        await first.send("offer", {}, targetPeerId=second.id)
        self.assertEqual((await second.receive("offer"))["fromKey"], first.key)
        await first.send("offer", {}, targetPeerId=other.id)
        self.assertEqual((await first.receive("unreachable"))["data"], {"peerId": other.id})

    async def test_turn_credentials_expire_and_follow_the_rest_scheme(self):
        secret = self.file("turn", "s" * 20 + "\n")
        hub = await self.hub("--ice", "stun:127.0.0.1:1,turn:127.0.0.1:1", "--turn-secret-file", secret)
        stun, turn = (await (await mesh(hub, 1)).receive("welcome"))["data"]["iceServers"]
        self.assertEqual(stun, {"urls": "stun:127.0.0.1:1", "username": "", "credential": ""})
        self.assertAlmostEqual(int(turn["username"].split(":")[0]), time.time() + 12 * 3600, delta=600)
        code = hmac.digest(b"s" * 20, turn["username"].encode(), hashlib.sha1)
        self.assertEqual(turn["credential"], base64.b64encode(code).decode())


class FederationTests(HubCase):
    async def test_peers_meet_across_a_chain_of_hubs_and_again_after_a_restart(self):
        secret = ["--federation-secret-file", self.file("secret", "f" * 32)]
        middle = await self.hub(*secret)
        left, right = [await self.hub(*secret, "--federate", middle.url) for _ in range(2)]
        first, second = await pigeon(left, 1), await pigeon(right, 2)
        # Within the limit for a client, but over it once a hub has escaped it again.
        large = "x" * 1_000_000 + "\\" * 20_000
        for _ in range(2):
            self.assertEqual((await first.receive("peer-discovered"))["data"]["peerId"], second.id)
            self.assertEqual((await second.receive("peer-discovered"))["data"]["peerId"], first.id)
            await first.send("offer", large, targetPeerId=second.id)
            self.assertEqual((await second.receive("offer"))["data"], large)
            hubs = left.get("/hubs")
            self.assertEqual(hubs["totalHubs"], 2)
            listed = {hub["url"]: (hub["direct"], hub["peers"]) for hub in hubs["hubs"]}
            self.assertEqual(listed, {middle.origin: (True, 0), right.origin: (False, 1)})
            middle.stop()
            await asyncio.gather(first.receive("peer-disconnected"), second.receive("peer-disconnected"))
            middle = await self.hub(*secret, port=middle.port)

    async def test_a_hub_without_the_secret_is_refused_with_the_reason(self):
        guarded = await self.hub("--federation-secret-file", self.file("a", "a" * 32))
        for target, words in [(guarded, "secrets differ"), (await self.hub(), "no federation secret")]:
            hub = await self.hub("--federation-secret-file", self.file("b", "b" * 32), "--federate", target.url)
            self.assertIn(words, (await hub.event("error"))["reason"])
            self.assertEqual(target.get("/hubs")["totalHubs"], 0)
        stranger = await connect(guarded, address(1), "&hub=1")
        await stranger.send("hub-resend", {"hub": (await stranger.receive("connected"))["data"]["hub"]})
        self.assertEqual(await stranger.closed(), (1008, "a hub must prove the federation secret first"))
