"""Programs that use what servers expect of sockets, and whose output must be the same on a real and a simulated host.

They use only the loopback addresses.
"""

import contextlib
import errno
import fcntl
import os
import random
import select
import socket
import struct
import subprocess
import sys
import termios
import threading
import time

PROGRAMS = []
V4, V6 = socket.AF_INET, socket.AF_INET6
ADDRESSES = {V4: ["0.0.0.0", "127.0.0.1"], V6: ["::", "::1", "::ffff:127.0.0.1"]}
OPTIONS = [
    (socket.IPPROTO_IP, socket.IP_TTL), (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE),
    (socket.IPPROTO_TCP, socket.TCP_KEEPINTVL), (socket.IPPROTO_TCP, socket.TCP_KEEPCNT),
    (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT), (socket.IPPROTO_TCP, socket.TCP_NODELAY),
    (socket.SOL_SOCKET, socket.SO_KEEPALIVE), (socket.SOL_SOCKET, socket.SO_TYPE),
]


def program(function):
    PROGRAMS.append(function)
    return function


def outcome(call, *arguments):
    try:
        return call(*arguments)
    except OSError as error:
        return errno.errorcode.get(error.errno, type(error).__name__)


def events(end, kind):
    poll = kind()
    poll.register(end, select.POLLIN)
    return [ready for _, ready in poll.poll(0)]


def connection(family=V4):
    with socket.create_server((ADDRESSES[family][1], 0), family=family) as server:
        return socket.create_connection(server.getsockname()[:2]), server.accept()[0]


def random_socket(choose, kind):
    family = choose.choice([V4, V6])
    made = socket.socket(family, kind)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, choose.random() < 0.5)
    address = choose.choice(ADDRESSES[family])
    if family == V6:
        made.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, choose.random() < 0.3)
    return made, address


@program
def generated_uses_of_one_port():
    """A server with any address and options serves, ends in any way, and a second one wants its port."""
    for seed in range(int(os.environ.get("MESH_SOCKET_SEEDS", "120"))):
        choose = random.Random(seed)
        (first, address), (second, other) = (random_socket(choose, socket.SOCK_STREAM) for _ in range(2))
        client, target = random_socket(choose, socket.SOCK_STREAM)
        steps = [seed, address, outcome(first.bind, (address, 0))]
        if steps[-1] is None:
            port = first.getsockname()[1]
            first.listen()
            steps += [target, outcome(client.connect, (target, port))]
            if steps[-1] is None:
                accepted, peer = first.accept()
                ends = choose.sample([accepted, client], choose.randint(0, 2))
                steps += [peer[0], accepted.getsockname()[0], client.getpeername()[0], [end is client for end in ends]]
                for end in ends:
                    end.close()
                    time.sleep(0.002)
            if choose.random() < 0.8:
                first.close()
            steps += [other, outcome(second.bind, (other, port)) or outcome(second.listen)]
        print(*steps)


@program
def generated_datagrams():
    """Three sockets, of which two may share a port, connect, send, receive and close at random."""
    for seed in range(int(os.environ.get("MESH_SOCKET_SEEDS", "120"))):
        choose = random.Random(seed)
        family, steps = choose.choice([V4, V6]), [seed]
        ends = [socket.socket(family, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) for _ in range(3)]
        for end in ends:
            end.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        places = [(ADDRESSES[family][1], port) for port in (7001, 7002, 7003)]
        for end, place in zip(ends, [places[0], places[1], choose.choice(places[1:])], strict=True):
            end.bind(place)
        # Linux does not say which of two equal sockets gets a datagram.
        ends[2].connect(places[0])
        for number in range(12):
            end, place = choose.choice(ends), choose.choice(places)
            call = choose.choice([
                (end.sendto, bytes([number]), place), (end.send, bytes([number])), (end.recv, 9), (end.recv, 9),
                (end.getsockopt, socket.SOL_SOCKET, socket.SO_ERROR), (ends[0].connect, place),
            ])
            steps += [call[0].__name__, outcome(*call), events(end, select.poll), events(end, select.epoll)]
        print(*steps)
        for end in ends:
            end.close()


@program
def generated_states_of_a_connection():
    """Both ends, which inherit a timeout, send, receive and shut down at random."""
    for seed in range(int(os.environ.get("MESH_SOCKET_SEEDS", "120")) // 4):
        choose, steps = random.Random(seed), [seed]
        client, server = socket.socket(), socket.create_server(("127.0.0.1", 0))
        for end in (client, server):
            end.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 4000))
        client.connect(server.getsockname())
        ends, writers = [client, server.accept()[0]], [0, 1]
        for _ in range(6):
            side = choose.randrange(2)
            if side not in writers or choose.random() < 0.4:
                steps.append(outcome(ends[side].recv, 2))
            elif choose.random() < 0.6:
                steps.append(ends[side].send(b"abc"))
            else:
                writers.remove(side)
                ends[side].shutdown(socket.SHUT_WR)
            # Linux shows a side that has shut down first in two states, by the delay of an acknowledgement.
            steps += [ends[side].getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) for side in writers]
        time.sleep(0.001)
        print(*steps, [outcome(end.getpeername) == "ENOTCONN" for end in ends])


@program
def generated_calls_in_any_state():
    """A socket that never blocks gets any call, whether it is new, bound, listening, connected, refused or shut."""
    for seed in range(int(os.environ.get("MESH_SOCKET_SEEDS", "120"))):
        choose, steps = random.Random(seed), [seed]
        kind = choose.choice([socket.SOCK_STREAM, socket.SOCK_STREAM, socket.SOCK_DGRAM])
        with socket.socket(V4, kind | socket.SOCK_NONBLOCK) as end, socket.socket(V4, kind) as server:
            server.bind(("127.0.0.1", 0))
            outcome(server.listen)
            level, option = choose.choice(OPTIONS)
            calls = [
                (end.bind, ("127.0.0.1", 0)), (end.listen,), (end.accept,), (end.send, b"a"), (end.recv, 1),
                (end.connect, server.getsockname()), (end.connect, server.getsockname()),
                (end.connect, ("127.0.0.1", 9)), (end.getsockopt, socket.SOL_SOCKET, socket.SO_ERROR),
                (end.getsockopt, level, option), (events, end, select.poll),
                (end.shutdown, choose.randrange(4)), (end.setsockopt, level, option, choose.choice([-2, 0, 9, 40_000])),
            ]
            for _ in range(6):
                call = choose.choice(calls)
                steps += [call[0].__name__, outcome(*call)]
                time.sleep(0.001)
                # Mesh reports the further use of a stream that was refused, or shut without a connection.
                is_idle = kind == socket.SOCK_STREAM and outcome(end.getpeername) == "ENOTCONN"
                if is_idle and (call[0] == end.shutdown or call[0] == end.connect and steps[-1] != "EINPROGRESS"):
                    break
                if is_idle and call[0] == end.connect:
                    calls[0] = (end.accept,)
            if kind == socket.SOCK_STREAM and end.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
                steps.append([len(ready) for ready in select.select([end], [end], [], 0)])
        print(*steps)


@program
def generated_sockets_are_listed():
    """Sockets of any kind bind, listen, connect and close, and each tool lists those that are left."""
    for seed in range(6):
        choose, ends = random.Random(seed), []
        ports = range(7100 + 10 * seed, 7106 + 10 * seed)
        for port in ports:
            end, address = random_socket(choose, choose.choice([socket.SOCK_STREAM, socket.SOCK_DGRAM]))
            ends.append(end)
            for call in [(end.bind, (address, port)), (end.listen,)][: choose.randint(1, 4)]:
                outcome(*call)
            if choose.random() < 0.5:
                ends.append(socket.socket(end.family, end.type))
                outcome(ends[-1].bind, (address, port + 1000))
                outcome(ends[-1].connect, (address, port))
            if choose.random() < 0.2:
                end.close()
        for tool in (["ss", "-Hantu"], ["ss", "-Hlnt"], ["ss", "-Hanu6"]):
            rows = [line.split() for line in subprocess.check_output(tool, text=True).splitlines()]
            rows = [row for row in rows if int(row[-2].rpartition(":")[2]) % 1000 in [port % 1000 for port in ports]]
            print(seed, sorted((*row[:-4], row[-2].rpartition(":")[2]) for row in rows))
        for end in ends:
            end.close()


@program
def generated_waits_end_as_they_should():
    """A blocking call meets a peer that reads all, never reads, or shuts its listener."""
    with open("file", "wb") as file:
        file.write(bytes(9 << 20))
    for seed in range(16):
        choose = random.Random(seed)
        family, peer = choose.choice([V4, socket.AF_UNIX]), choose.choice(["reads", "rests", "shuts"])
        server, client, size = socket.socket(family), socket.socket(family), choose.choice([9, 9 << 20])
        server.bind(("127.0.0.1", 0) if family == V4 else f"socket{seed}")
        server.listen(0)
        client.connect(server.getsockname())
        if peer == "rests":
            other = socket.socket(family)
            other.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", 0, 20_000))
            print(seed, outcome(other.connect, server.getsockname()))
        elif peer == "shuts" and family == V4:
            server.shutdown(socket.SHUT_RDWR)
            poll = select.poll()
            poll.register(client, select.POLLIN)
            print(seed, poll.poll()[0][1], outcome(client.recv, 1), poll.poll()[0][1])
        else:
            threading.Thread(target=server.accept()[0].makefile("rb").read, args=[size]).start()
            print(seed, choose.choice([os.write, send_file])(client.fileno(), bytes(size)))


def send_file(target, content):
    return os.sendfile(target, os.open("file", os.O_RDONLY), 0, len(content))


@program
def a_peek_waits_for_all_bytes():
    client, accepted = connection()
    client.send(b"ab")
    threading.Timer(0.05, client.send, [b"cd"]).start()
    threading.Timer(0.1, client.close).start()
    print([accepted.recv(count, socket.MSG_PEEK | socket.MSG_WAITALL) for count in (3, 5)])


@program
def a_full_backlog_leaves_clients_waiting():
    server = socket.create_server(("127.0.0.1", 0), backlog=2)
    clients = [socket.socket() for _ in range(5)]
    for client in clients:
        client.setblocking(False)
        client.connect_ex(server.getsockname())
        time.sleep(0.01)
    print(len(select.select([], clients, [], 0.1)[1]))
    accepted = [server.accept() for _ in clients]
    time.sleep(0.05)
    print(len(accepted), len(select.select([], clients, [], 0)[1]))
    server = socket.create_server(("127.0.0.1", 0), backlog=400)
    clients = [socket.create_connection(server.getsockname()) for _ in range(400)]
    print(len([server.accept()[0].close() for _ in clients]), select.select([server], [], [], 0)[0])


@program
def buffers_are_bounded():
    receiver, sender = (socket.socket(V4, socket.SOCK_DGRAM) for _ in range(2))
    receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 10_000)
    receiver.bind(("127.0.0.1", 0))
    for _ in range(100):
        sender.sendto(bytes(1000), receiver.getsockname())
    count = 0
    while outcome(receiver.recv, 2000, socket.MSG_DONTWAIT) != "EAGAIN":
        count += 1
    print(receiver.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF), 5 < count < 20)
    client, accepted = connection()
    client.setblocking(False)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 300)
    while select.select([], [client], [], 0.1)[1]:
        client.send(bytes(1 << 16))
    print(accepted.recv(1))
    print(struct.unpack("i", fcntl.ioctl(client, termios.TIOCOUTQ, bytes(4)))[0] > 1 << 16)
    client.settimeout(20)
    print(outcome(client.recv, 1))


@program
def datagrams_tell_their_destination_and_are_segmented():
    segment, information = 103, 8
    for family, level, option in [(V4, socket.IPPROTO_IP, information), (V6, 41, socket.IPV6_RECVPKTINFO)]:
        receiver, sender = (socket.socket(family, socket.SOCK_DGRAM) for _ in range(2))
        receiver.setsockopt(level, option, 1)
        receiver.bind((ADDRESSES[family][0], 0))
        target = (ADDRESSES[family][1], receiver.getsockname()[1])
        sender.sendmsg([b"abcde"], [(socket.IPPROTO_UDP, segment, struct.pack("H", 2))], 0, target)
        for room in (100, 20, 0):
            data, control, flags, peer = receiver.recvmsg(9, room)
            print(data, control, flags, peer[0])
    workers = [socket.socket(V4, socket.SOCK_DGRAM) for _ in range(2)]
    for worker in workers:
        worker.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        worker.bind(("127.0.0.1", 7000))
    for _ in range(40):
        socket.socket(V4, socket.SOCK_DGRAM).sendto(b"", ("127.0.0.1", 7000))
    print(len(select.select(workers, [], [], 0)[0]))


@program
def splice_copies_between_files_pipes_and_sockets():
    (front, back), (reader, writer), data = connection(V6), os.pipe(), random.Random(1).randbytes(700_000)
    print(outcome(os.splice, reader, back.fileno(), 1, None, None, os.SPLICE_F_NONBLOCK))
    print(outcome(os.splice, front.fileno(), back.fileno(), 1), outcome(os.splice, reader, back.fileno(), 1, 0))
    threading.Thread(target=lambda: (front.sendall(data), front.shutdown(socket.SHUT_WR))).start()
    with open("copy", "w+b") as file:
        while count := os.splice(back.fileno(), writer, 1 << 20):
            while count:
                count -= os.splice(reader, file.fileno(), count)
        print(os.pread(file.fileno(), 1 << 20, 0) == data, os.splice(file.fileno(), writer, 5, 3), file.tell())
    print(os.splice(reader, back.fileno(), 2), front.recv(9) + os.read(reader, 9) == data[3:8])


@program
def a_blocked_call_keeps_its_file():
    for make in (os.pipe, lambda: [end.detach() for end in connection()]):
        for replaces in (False, True):
            (reader, writer), (other, _) = make(), os.pipe()
            thread = threading.Thread(target=lambda reader=reader: print(outcome(os.read, reader, 9)))
            thread.start()
            time.sleep(0.2)
            os.dup2(other, reader) if replaces else os.close(reader)
            os.write(writer, b"late")
            thread.join()


@program
def interfaces_have_addresses():
    for command in (0x8915, 0x891B):
        print(socket.inet_ntoa(fcntl.ioctl(socket.socket(), command, struct.pack("40s", b"lo"))[20:24]))
    print(outcome(socket.socket().setsockopt, socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1))
    print(outcome(socket.socket(V6).bind, ("2001:db8::1", 0)))


@program
def many_blocked_threads_wake_one_by_one():
    pairs, done = [connection() for _ in range(100)], []

    def wait(index):
        with contextlib.suppress(TimeoutError):
            pairs[index][1].settimeout(0.01 if index % 10 == 0 else None)
            done.append(pairs[index][1].recv(1))

    threads = [threading.Thread(target=wait, args=[index]) for index in range(100)]
    for thread in threads:
        thread.start()
    time.sleep(0.3)
    for index in random.Random(2).sample(range(100), 100):
        pairs[index][0].send(bytes([index]))
        threads[index].join()
    print(b"".join(done).hex())
    (reader, writer), taken = os.pipe(), []
    threads = [threading.Thread(target=lambda: taken.append(os.read(reader, 1))) for _ in range(50)]
    for thread in threads:
        thread.start()
    for size in (1, 20, 9):
        time.sleep(0.05)
        os.write(writer, bytes(size))
    os.close(writer)
    print([thread.join() for thread in threads].count(None), len(b"".join(taken)))


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    for function in PROGRAMS:
        if function.__name__ in sys.argv[1:]:
            function()
