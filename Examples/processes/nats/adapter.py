"""Keeps each set in a JetStream stream, with a subject for each element."""

import asyncio
import json
import sys
from typing import Any

import nats


async def perform(f: str, key: str, value: int | None, node: str) -> dict[str, Any]:
    outcome = "fail"
    try:
        async with await nats.connect(node, allow_reconnect=False) as connection:
            streams = connection.jetstream(timeout=1)
            await streams.add_stream(name=key, subjects=[f"{key}.*"], num_replicas=3)
            if f == "read":
                subjects = (await streams.stream_info(key, subjects_filter=">")).state.subjects or {}
                return {"type": "ok", "value": [int(subject.split(".")[1]) for subject in subjects]}
            outcome = "info"
            await streams.publish(f"{key}.{value}")
            return {"type": "ok"}
    except (OSError, nats.errors.Error) as error:
        return {"type": outcome, "error": str(error)}


for line in sys.stdin:
    print(json.dumps(asyncio.run(perform(**json.loads(line)))))
