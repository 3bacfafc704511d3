"""An application for one writer: it numbers its rows itself, tries to write on every host, and prints a journal."""

import contextlib
import glob
import json
import os
import random
import sqlite3
import subprocess
import sys
import time

ATTACH = [os.environ["MESH_FILES"] + "/mesh-attach", "node", "app.db"]


def record(event, **fields):
    # One write, because the node and the attachment print to the same pipe.
    print(f"journal {json.dumps({'event': event, **fields})}\n", end="")


def connect(path="app.db"):
    return contextlib.closing(sqlite3.connect(path, timeout=30, isolation_level=None))


def create():
    with connect() as database:
        database.executescript("CREATE TABLE entries (number, value, padding); CREATE TABLE total AS SELECT 0 AS count")


def read(database):
    """Returns the values, and whether they are those of a whole commit."""
    database.execute("BEGIN")
    rows = database.execute("SELECT number, value FROM entries ORDER BY number").fetchall()
    count, check = (database.execute(sql).fetchone()[0] for sql in ("SELECT * FROM total", "PRAGMA integrity_check"))
    database.execute("COMMIT")
    return [value for _, value in rows], check == "ok" and [number for number, _ in rows] == list(range(count))


def write(database):
    value = os.urandom(4).hex()
    database.executescript("PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 30; BEGIN IMMEDIATE")
    size = random.choice([0, 500, 20000])
    database.execute("INSERT INTO entries SELECT count, ?, randomblob(?) FROM total", [value, size])
    database.execute("UPDATE total SET count = count + 1")
    if random.random() < 0.1:
        for sql in ("CREATE TABLE new AS SELECT * FROM entries", "DROP TABLE entries"):
            database.execute(sql)
        database.execute("ALTER TABLE new RENAME TO entries")
    database.execute("COMMIT")
    record("committed", value=value)


def run(*options):
    while not os.path.exists("app.db-mesh-role"):
        time.sleep(0.2)
    while not os.path.exists("/tmp/stop"):
        with connect() as database:
            if database.execute("SELECT 1 FROM sqlite_schema").fetchall():
                record("read", is_whole=read(database)[1])
                try:
                    write(database)
                except sqlite3.OperationalError as error:
                    record("refused", text=str(error))
        if random.random() < 0.05:
            force = ["--force"] if "force" in options and random.random() < 0.6 else []
            subprocess.Popen([*ATTACH, "--take-over", *force])
        time.sleep(random.choice([0.05, 0.3, 0.6]))


def audit():
    contents = {}
    for path in ["app.db", *sorted(glob.glob("app.db-mesh-kept-*"))]:
        with connect(path) as database:
            contents[path] = read(database)
    status = subprocess.run([*ATTACH, "--status", "--json"], capture_output=True, check=False).stdout
    record("audit", contents=contents, status=json.loads(status))


if __name__ == "__main__":
    {"create": create, "run": run, "audit": audit}[sys.argv[1]](*sys.argv[2:])
