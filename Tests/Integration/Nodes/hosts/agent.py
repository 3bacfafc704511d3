"""Runs on every host, and does there what the operator asks. It imports little, because it starts often."""

import marshal
import os
import socket
import time

PORT = 6000
SIGKILL = 9
nodes: dict[str, int] = {}


def spawn(executable: str, arguments: list[str], actions: list[tuple[int, int, int]]) -> int:
    path = executable if executable.startswith("/") else f"{os.environ['MESH_FILES']}/{executable}"
    return os.posix_spawn(path, [path, *arguments], os.environ, file_actions=actions)


def start(folder: str, executable: str) -> int | None:
    """Starts a node unless it runs, and returns its exit status instead if it has ended by itself."""
    if folder not in nodes:
        nodes[folder] = spawn(executable, ["node", "run", folder], [])
        return None
    process, status = os.waitpid(nodes[folder], os.WNOHANG)
    if not process:
        return None
    del nodes[folder]
    return os.waitstatus_to_exitcode(status)


def stop(folder: str, signal: int) -> bool:
    """Returns whether the signal ended the node within half a minute."""
    if (process := nodes.pop(folder, None)) is None:
        return True
    os.kill(process, signal)
    for _ in range(600):
        time.sleep(0.05)
        if os.waitpid(process, os.WNOHANG)[0]:
            return True
    os.kill(process, SIGKILL)
    os.waitpid(process, 0)
    return False


def send_signal(folder: str, signal: int) -> None:
    if folder in nodes:
        os.kill(nodes[folder], signal)


def set_variable(name: str, value: str) -> None:
    os.environ[name] = value


def stop_all() -> None:
    for folder in list(nodes):
        stop(folder, SIGKILL)


def run(executable: str, arguments: list[str], victim: str = "", delay: float = 0) -> tuple[int, str]:
    """Runs a command, and kills the node in the folder `victim` so many seconds after its start."""
    reader, writer = os.pipe()
    process = spawn(executable, arguments, [(os.POSIX_SPAWN_DUP2, writer, 1), (os.POSIX_SPAWN_DUP2, writer, 2)])
    os.close(writer)
    if victim:
        time.sleep(delay)
        stop(victim, SIGKILL)
    with open(reader, errors="replace") as output:
        text = output.read()
    return os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]), text


def start_and_run(folder: str, executable: str, arguments: list[str]) -> tuple[int, str]:
    start(folder, executable)
    return run("mesh", arguments)


def run_and_kill(folder: str, arguments: list[str]) -> None:
    run("mesh", arguments)
    stop(folder, SIGKILL)


def read(paths: list[str]) -> dict[str, str]:
    files = {}
    for path in paths:
        with open(path) as file:
            files[path] = file.read()
    return files


def write(files: dict[str, str]) -> None:
    for path, text in files.items():
        os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
        with open(os.open(path + "~", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
            file.write(text)
            file.flush()
            os.fsync(file.fileno())
        os.rename(path + "~", path)
    os.sync()


def corrupt(folder: str, choice: int, tail: int) -> str:
    """Changes one byte of one file, outside the zeros of preallocated space; with a tail, one of the last of a log."""
    paths = sorted(f"{parent}/{name}" for parent, _, names in os.walk(folder) for name in names)
    paths = [path for path in paths if os.path.getsize(path) and "damaged" not in path and path[-5:] != "/lock"]
    paths = [path for path in paths if not tail or "/log-" in path]
    if not paths:
        return "nothing"
    path = paths[choice % len(paths)]
    with open(path, "r+b") as file:
        content = file.read().rstrip(b"\0") or b"\0"
        offset = choice // len(paths) % len(content)
        offset = len(content) - 1 - offset % tail if tail else offset
        file.seek(offset)
        file.write(bytes([content[offset] ^ 0x10]))
    os.sync()
    return f"{path} at {offset}"


def serve() -> None:
    functions = (start, stop, send_signal, set_variable, stop_all, run, start_and_run, run_and_kill)
    actions = {action.__name__: action for action in (*functions, read, write, corrupt)}
    server = socket.create_server(("0.0.0.0", PORT))
    while True:
        connection, _ = server.accept()
        try:
            with connection, connection.makefile("rb") as stream:
                name, arguments = marshal.loads(stream.read())
                connection.sendall(marshal.dumps(actions[name](*arguments)))
        except (OSError, EOFError) as error:
            print("agent:", error)  # The operator gets no answer, and asks again.


if __name__ == "__main__":
    serve()
