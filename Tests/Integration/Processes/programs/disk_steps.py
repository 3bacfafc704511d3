"""Prints the files that a power failure has left, resets them, and runs the line of steps.txt for this minute."""

import mmap
import os
import time

CELL = 2048
files = {}
mappings = {}


def create(name, number):
    """The permissions identify a file whatever its name."""
    files[number] = os.open(name, os.O_RDWR | os.O_CREAT, 0o600 + number)


def reopen(number, flags=0):
    return os.open(f"/proc/self/fd/{files[number]}", os.O_RDWR | flags)


def write(number, start, count, value, flags=0):
    os.pwritev(files[number], [bytes([value]) * count * CELL], start * CELL, flags)


def write_synced(*arguments):
    write(*arguments, os.RWF_DSYNC)


def truncate(number, count):
    os.ftruncate(files[number], count * CELL)


def close(number):
    """Closes the file, and opens it again for later steps."""
    old = files[number]
    files[number] = os.open(f"/proc/self/fd/{old}", os.O_PATH)
    os.close(old)
    files[number] = reopen(number)


def sync(number):
    os.fsync(files[number])


def sync_folder(name):
    os.fsync(os.open(name, os.O_RDONLY))


def store(number, cell, value):
    if number not in mappings:
        mappings[number] = mmap.mmap(files[number], 0)
    mappings[number][cell * CELL : (cell + 1) * CELL] = bytes([value]) * CELL


def store_after_mprotect(number, value):
    import ctypes

    library = ctypes.CDLL(None)
    library.mmap.restype = ctypes.c_void_p
    address = library.mmap(None, CELL, mmap.PROT_READ, mmap.MAP_SHARED, files[number], None)
    library.mprotect(ctypes.c_void_p(address), CELL, mmap.PROT_READ | mmap.PROT_WRITE)
    ctypes.memset(address, value, CELL)


def state():
    found = {}
    for name in [f"{folder}/{name}" for folder in "de" for name in os.listdir(folder)]:
        with open(name, "rb") as file:
            data = file.read()
        assert data == b"".join(bytes([value]) * CELL for value in data[::CELL]), "a sector is torn"
        found[name] = (os.stat(name).st_mode & 0o77, list(data[::CELL]))
    return found


def reset(names):
    os.umask(0)
    for name in names:
        os.unlink(name)
    for number, name in enumerate(["d/a", "e/a"]):
        create(name, number)
        write(number, 0, 4, 1)
    os.sync()


rename, unlink = os.rename, os.unlink

if __name__ == "__main__":
    left = state()
    print(left)
    reset(left)
    with open(os.environ["MESH_FILES"] + "/steps.txt") as steps:
        exec(steps.read().split("\n")[int(time.time() - 1_600_000_000) // 60])
    time.sleep(60)
