"""Performs list-append transactions in SQL. For another database, change the driver and the upsert."""

import json
import sys

import psycopg

APPEND = "INSERT INTO lists VALUES (%s, %s) ON CONFLICT (k) DO UPDATE SET v = lists.v || ' ' || excluded.v"
for request in map(json.loads, sys.stdin):
    outcome = "fail"
    try:
        with psycopg.connect(host=request["node"], dbname="postgres") as database:
            database.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
            for step in request["value"]:
                if step[0] == "append":
                    database.execute(APPEND, [step[1], str(step[2])])
                elif row := database.execute("SELECT v FROM lists WHERE k = %s", [step[1]]).fetchone():
                    step[2] = [int(element) for element in row[0].split()]
            outcome = "info"  # The commit follows, which may take effect despite an error.
        print(json.dumps({"type": "ok", "value": request["value"]}))
    except psycopg.Error as error:
        print(json.dumps({"type": "fail" if error.sqlstate == "40001" else outcome, "error": str(error)}))
