"""server.py DATABASE EVENTS notes its start, with its role and the number of notes, and its end."""

import os
import signal
import sqlite3
import sys


def note(event):
    with open(sys.argv[2], "a") as events:
        print(event, file=events)


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
database, role = sqlite3.connect(sys.argv[1], timeout=20, isolation_level=None), os.environ["MESH_ROLE"]
if role == "writer":
    database.execute("INSERT INTO notes VALUES ('started')")
note(f"{role} with {database.execute('SELECT count(*) FROM notes').fetchone()[0]}")
signal.sigwait([signal.SIGTERM])
note("ended")
