"""Lets the operator do several things at once."""

import contextlib
import threading
from collections.abc import Callable, Iterator


@contextlib.contextmanager
def meanwhile(jobs: list[Callable[[], None]], threads: int = 8) -> Iterator[None]:
    """Runs the jobs on so many threads. At the end of the block it waits for them, and raises their first exception."""
    pending, errors = iter(jobs), []

    def work() -> None:
        try:
            for job in pending:
                job()
        except Exception as error:
            errors.append(error)

    workers = [threading.Thread(target=work) for _ in jobs[:threads]]
    for worker in workers:
        worker.start()
    try:
        yield
    finally:
        for worker in workers:
            worker.join()
    if errors:
        raise errors[0]


def together(jobs: list[Callable[[], None]], threads: int = 8) -> None:
    with meanwhile(jobs, threads):
        pass
