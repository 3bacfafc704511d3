"""Generates waits for System V objects, file locks and named pipes, and checks them against a model of Linux.

It also passes on a real host, if that is idle enough for each thread to block within a pause.
"""

import ctypes
import errno
import fcntl
import os
import random
import signal
import struct
import sys
import threading
import time

LIBRARY = ctypes.CDLL(None, use_errno=True)
REMOVE, DESCRIBE, GET_VALUE, COUNT_DECREMENTS = 0, 2, 12, 14


def pause():
    time.sleep(0.01)


def start(results, name, call, *arguments):
    """Makes a call in a thread, which notes its result."""
    threading.Thread(target=lambda: results.update({name: call(*arguments)}), daemon=True).start()
    pause()


def checked(result):
    return result if result >= 0 else -ctypes.get_errno()


def semaphores(choose):
    """A change serves the waiters at once, and in the order of their arrival."""
    number, value, waiting, results, expected = LIBRARY.semget(0, 1, 0o600), 0, [], {}, {}

    def change(amount):
        return checked(LIBRARY.semop(number, struct.pack("Hhh", 0, amount, 0), 1))

    for step in range(12):
        amount = choose.choice([-2, -1, -1, 1, 2])
        waiting.append((step, amount))
        while served := next((entry for entry in waiting if value + entry[1] >= 0), None):
            waiting.remove(served)
            value, expected[served[0]] = value + served[1], 0
        results.update({step: change(amount)}) if amount > 0 else start(results, step, change, amount)
        assert LIBRARY.semctl(number, 0, GET_VALUE) == value
        assert LIBRARY.semctl(number, 0, COUNT_DECREMENTS) == len(waiting)
    description = ctypes.create_string_buffer(104)
    LIBRARY.semctl(number, 0, DESCRIBE, description)
    assert abs(struct.unpack_from("q", description, 64)[0] - time.time()) < 60
    LIBRARY.semctl(number, 0, REMOVE)
    pause()
    assert results == expected | {step: -errno.EIDRM for step, _ in waiting}


def messages(choose):
    """Each message goes to the first thread that waits for its type."""
    number, queued, waiting, results, expected = LIBRARY.msgget(0, 0o600), [], [], {}, {}

    def receive(kind):
        message = ctypes.create_string_buffer(16)
        return min(checked(LIBRARY.msgrcv(number, message, 8, kind, 0)), 0) or struct.unpack("qq", message)[1]

    for step in range(12):
        kind = choose.randint(1, 2)
        if choose.random() < 0.6:
            waiting.append((step, kind := choose.choice([0, kind])))
            start(results, step, receive, kind)
        else:
            queued.append((step, kind))
            LIBRARY.msgsnd(number, struct.pack("qq", kind, step), 8, 0)
        for waiter, message in [(w, m) for w in waiting for m in queued if w[1] in (0, m[1])][:1]:
            waiting.remove(waiter)
            queued.remove(message)
            expected[waiter[0]] = message[0]
    LIBRARY.msgctl(number, REMOVE, None)
    pause()
    assert results == expected | {step: -errno.EIDRM for step, _ in waiting}


def locks(choose):
    """Each process holds one byte and asks for another; only the one that closes a cycle is refused."""
    file, count, children = os.open("locked", os.O_RDWR | os.O_CREAT), choose.randint(2, 6), []
    wanted = [choose.choice([other for other in range(count) if other != own]) for own in range(count)]
    reader, writer = os.pipe()
    for own in range(count):
        end = choose.choice(["unlock", "close", "exit"])
        if child := os.fork():
            children.append(child)
            continue
        fcntl.lockf(file, fcntl.LOCK_EX, 1, own)
        time.sleep(0.05 * (own + 1))
        try:
            fcntl.lockf(file, fcntl.LOCK_EX, 1, wanted[own])
            os.write(writer, b"-")
        except OSError as error:
            os.write(writer, b"%d" % own if error.errno == errno.EDEADLK else b"?")
        if end != "exit":
            fcntl.lockf(file, fcntl.LOCK_UN) if end == "unlock" else os.close(os.dup(file))
            signal.pause()
        os._exit(0)
    answers = "".join(os.read(reader, 1).decode() for _ in range(count))
    paths = [[own] for own in range(count)]
    for path in paths * count:
        path.append(wanted[path[-1]])
    assert sorted(answers.replace("-", "")) == [str(path[0]) for path in paths if path[0] == max(path[1:]) == max(path)]
    for child in children:
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)


def pipes(choose):
    """Any opening of the other side ends all waits, even one that is closed at once."""
    name, results, count = f"pipe{choose.random()}", {}, choose.randint(1, 4)
    side, other = choose.sample([os.O_RDONLY, os.O_WRONLY], 2)
    os.mkfifo(name)
    for index in range(count):
        start(results, index, os.open, name, side)
    assert not results
    opened = os.open(name, other | choose.choice([0, os.O_NONBLOCK]))
    if other == os.O_RDONLY and choose.random() < 0.5:
        assert checked(LIBRARY.fcntl(opened, fcntl.F_SETFL, os.O_NONBLOCK)) == 0
        assert checked(LIBRARY.read(opened, ctypes.create_string_buffer(1), 1)) == -errno.EAGAIN
    os.close(opened)
    time.sleep(0.05)
    assert len(results) == count
    os.unlink(name)


if __name__ == "__main__":
    for seed in range(30):
        globals()[sys.argv[1]](random.Random(seed))
