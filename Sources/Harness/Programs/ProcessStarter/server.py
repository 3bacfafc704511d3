"""A sample store with a deliberate bug. Start your own program instead of it."""

import os
import re
import socket

log = open("log", "a+", buffering=1, errors="replace")
os.fsync(log.fileno())
os.fsync(os.open(".", os.O_RDONLY))
log.seek(0)
values = dict(re.findall(r"(k\d+) (\d+)\n", log.read()))  # This skips a torn write.
server = socket.create_server(("", 7000))
print("listening")
while True:
    try:
        with server.accept()[0] as client:
            client.settimeout(1)
            verb, key, *arguments = client.makefile().readline().split()
            if verb == "read":
                client.sendall(f"{values.get(key, 'null')}\n".encode())
            elif verb == "cas" and values.get(key) != arguments[0]:
                client.sendall(b"false\n")
            else:
                log.write(f"{key} {arguments[-1]}\n")
                # The bug: the write is not durable without the next line.
                # os.fsync(log)
                values[key] = arguments[-1]
                client.sendall(b"true\n")
    except (OSError, ValueError) as error:
        print(error)
