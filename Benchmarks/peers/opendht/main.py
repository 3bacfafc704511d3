"""Measures gets on a Mesh cluster and on an OpenDHT network; `run` describes the method.

main.py MESH NODES KEYS ROUNDS PORT
main.py node PORT PEER...            one OpenDHT node, which takes commands as lines of JSON
"""

import contextlib
import hashlib
import importlib
import json
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

LOOPBACK = "127.0.0.1"

# The latencies of each way to time a get, in seconds.
Latencies = dict[str, list[float]]


def value_of(key: str) -> bytes:
    return key.encode().ljust(100, b".")


def cpu_seconds(processes: list[subprocess.Popen[bytes]]) -> float:
    """The CPU time of this process and of the others, from their POSIX CPU clocks."""
    return time.process_time() + sum(time.clock_gettime(~process.pid << 3 | 2) for process in processes)


def end(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


def opendht_get(node: Any, target: Any, expected: bytes) -> tuple[float, float]:
    """The time until the value arrives, and until the search has ended."""
    arrivals: list[float] = []
    done = threading.Event()

    def take(value: Any) -> bool:
        if value.data == expected:
            arrivals.append(time.perf_counter())
        return True

    start = time.perf_counter()
    node.get(target, take, lambda *_: done.set())
    if not done.wait(30) or not arrivals:
        sys.exit("OpenDHT did not find a value")
    return arrivals[0] - start, time.perf_counter() - start


def opendht_node(port: int, peers: list[str]) -> None:
    opendht = importlib.import_module("opendht")
    config = opendht.DhtConfig()
    config.setRateLimit(-1, -1)
    # Nodes of another network number, such as the public one, are ignored.
    config.setNetwork(0x6D657368)
    node = opendht.DhtRunner()
    node.run(port=port, ipv4=LOOPBACK, config=config)
    print("null", flush=True)
    for line in sys.stdin:
        action, keys = json.loads(line)
        result: object = None
        if action == "join":
            for peer in peers:
                node.bootstrap(LOOPBACK, peer)
        elif action == "put":
            result = all(node.put(opendht.InfoHash.get(key), opendht.Value(value_of(key))) for key in keys)
        else:
            result = [opendht_get(node, opendht.InfoHash.get(key), value_of(key)) for key in keys]
        print(json.dumps(result), flush=True)
    node.join()


class OpenDHT:
    def __init__(self, count: int, port: int, stack: contextlib.ExitStack) -> None:
        self.processes: list[subprocess.Popen[bytes]] = []
        ports = [str(port + index) for index in range(count)]
        for own in ports:
            command = [sys.executable, __file__, "node", own] + [other for other in ports if other != own]
            self.processes.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            stack.callback(end, self.processes[-1])
            self.read(len(self.processes) - 1)
        for index in range(count):
            self.call(index, "join", [])

    def read(self, index: int) -> Any:
        output = self.processes[index].stdout
        return json.loads((output and output.readline()) or sys.exit("an OpenDHT node has stopped"))

    def call(self, index: int, action: str, keys: list[str]) -> Any:
        commands = self.processes[index].stdin
        assert commands
        commands.write(json.dumps([action, keys]).encode() + b"\n")
        commands.flush()
        return self.read(index)

    def put(self, keys: list[str]) -> None:
        if not self.call(0, "put", keys):
            sys.exit("OpenDHT did not store a value")

    def get(self, keys: list[str]) -> Latencies:
        times = self.call(1, "get", keys)
        return {
            "OpenDHT, whole search": [pair[1] for pair in times],
            "OpenDHT, first value": [pair[0] for pair in times],
        }


class Mesh:
    def __init__(self, mesh: str, count: int, port: int, stack: contextlib.ExitStack) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        names = [str(folder / f"n{index}") for index in range(count)]
        subprocess.run([mesh, "init", *names], check=True, stdout=subprocess.DEVNULL)
        ports: dict[str, int] = {}
        self.processes: list[subprocess.Popen[bytes]] = []
        for name in names:
            settings = Path(name, "settings")
            address = re.compile(re.escape(LOOPBACK) + r":\d+")
            settings.write_text(
                address.sub(
                    lambda old: f"{LOOPBACK}:{ports.setdefault(old[0], port + len(ports))}", settings.read_text()
                )
            )
            self.processes.append(
                subprocess.Popen([mesh, "node", "run", name], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            )
            stack.callback(end, self.processes[-1])
        self.clients = [stack.enter_context(self.connect(name)) for name in names[:2]]
        for client in self.clients:
            if json.loads(self.request(client, "POST", "/dht?query=stats&timeout=60000"))["silent"]:
                sys.exit("some Mesh nodes did not start")

    @staticmethod
    def connect(name: str) -> socket.socket:
        client = socket.socket(socket.AF_UNIX)
        for _ in range(300):
            if client.connect_ex(f"{name}/control") == 0:
                return client
            time.sleep(0.1)
        sys.exit("a Mesh node did not start")

    @staticmethod
    def request(client: socket.socket, method: str, path: str, body: bytes = b"") -> bytes:
        client.sendall(
            f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body
        )
        response = b""
        while True:
            response += client.recv(65536) or sys.exit("a Mesh node has stopped")
            head, _, content = response.partition(b"\r\n\r\n")
            length = re.search(rb"Content-Length: (\d+)", head)
            if content and length and len(content) == int(length[1]):
                return content if head.startswith(b"HTTP/1.1 200") else sys.exit(f"Mesh: {content.decode()}")

    def put(self, keys: list[str]) -> None:
        for key in keys:
            self.request(self.clients[0], "PUT", f"/dht/{key}", value_of(key))
            # A key of its own, so that no earlier get has verified its signature.
            self.request(self.clients[0], "PUT", f"/dht/stale-{key}", value_of(key))
            self.request(self.clients[0], "POST", "/dht?immutable", value_of(key))

    def time_gets(self, keys: list[str], path: Callable[[str], str]) -> list[float]:
        times = []
        for key in keys:
            target = path(key)
            start = time.perf_counter()
            value = self.request(self.clients[1], "GET", target)
            times.append(time.perf_counter() - start)
            if value != value_of(key):
                sys.exit("Mesh returned a wrong value")
        return times

    def get(self, keys: list[str]) -> Latencies:
        return {"Mesh, named, majority": self.time_gets(keys, lambda key: f"/dht/{key}")}

    def get_stale(self, keys: list[str]) -> Latencies:
        return {"Mesh, named, first value": self.time_gets(keys, lambda key: f"/dht/stale-{key}?stale")}

    def get_immutable(self, keys: list[str]) -> Latencies:
        return {
            "Mesh, immutable": self.time_gets(
                keys, lambda key: f"/dht/{hashlib.sha256(value_of(key)).hexdigest()}?immutable"
            )
        }


def compare(executable: str, count: int, key_count: int, rounds: int, port: int) -> None:
    latencies: Latencies = {}
    cpu: dict[str, float] = {}
    with contextlib.ExitStack() as stack:
        mesh = Mesh(executable, count, port, stack)
        opendht = OpenDHT(count, port + 2 * count, stack)
        # OpenDHT's routing tables fill, and Mesh's election ends.
        time.sleep(10)
        for number in range(rounds):
            print(f"round {number + 1} of {rounds}", file=sys.stderr)
            keys = [f"key-{number}-{index}" for index in range(key_count)]
            mesh.put(keys)
            opendht.put(keys)
            for get, processes in [
                (mesh.get, mesh.processes),
                (opendht.get, opendht.processes),
                (mesh.get_stale, mesh.processes),
                (mesh.get_immutable, mesh.processes),
            ]:
                time.sleep(1)
                before = cpu_seconds(processes)
                measured = get(keys)
                used = cpu_seconds(processes) - before
                for name, times in measured.items():
                    latencies.setdefault(name, []).extend(times)
                    cpu[name] = cpu.get(name, 0) + used
    print(f"{'':26}{'median':>10}{'p99':>10}{'gets per CPU second':>22}")
    for name, times in sorted(latencies.items()):
        median, slow = statistics.median(times) * 1e3, sorted(times)[len(times) * 99 // 100] * 1e3
        print(f"{name:26}{median:7.3f} ms{slow:7.3f} ms{len(times) / cpu[name]:22.0f}")


if __name__ == "__main__":
    if sys.argv[1] == "node":
        opendht_node(int(sys.argv[2]), sys.argv[3:])
    else:
        compare(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4]), int(sys.argv[5]))
