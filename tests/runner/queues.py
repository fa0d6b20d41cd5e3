"""Runs jobs side by side, in their order, as far as there are free slots."""

import os
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, wait
from dataclasses import dataclass
from typing import Any, TypeVar

LOWEST_PRIORITY = 19

T = TypeVar("T")


@dataclass(frozen=True)
class Entry:
    work: Callable[[], object]
    slots: int = 1
    # Each yields whether a preparation has succeeded. After a failure, the work is left out.
    needs: Sequence[Future[bool]] = ()


def run_queue(entries: Sequence[Entry], slots: int, niceness: int = 0) -> None:
    """Returns when all entries have finished.

    An entry that waits for a preparation lets later ones pass. One that waits for slots does not, because a stream of
    small entries would otherwise hold it back to the end.
    """
    waiting = list(entries)
    running: dict[Future[Any], int] = {}
    while waiting or running:
        pending = {need for entry in waiting for need in entry.needs if not need.done()}
        for entry in [entry for entry in waiting if pending.isdisjoint(entry.needs)]:
            is_prepared = all(need.result() for need in entry.needs)
            if is_prepared and sum(running.values()) + entry.slots > slots:
                break
            waiting.remove(entry)
            if is_prepared:
                running[start(entry.work, niceness)] = entry.slots
        finished, _ = wait([*running, *pending], return_when=FIRST_COMPLETED)
        for future in finished & running.keys():
            del running[future]
            future.result()


def start(work: Callable[[], T], niceness: int = 0) -> Future[T]:
    """Does the work in a daemon thread, so that an interruption does not wait for it."""
    done: Future[T] = Future()

    def guarded() -> None:
        try:
            # On Linux the nice value belongs to a thread, and the thread's child processes inherit it.
            os.nice(niceness)
            done.set_result(work())
        except Exception as error:
            done.set_exception(error)

    threading.Thread(target=guarded, daemon=True).start()
    return done


def start_after(earlier: Future[bool] | None, work: Callable[[], bool], niceness: int) -> Future[bool]:
    """Like start, but begins when the earlier work has ended, whatever its result."""

    def in_turn() -> bool:
        wait([earlier] if earlier else [])
        return work()

    return start(in_turn, niceness)
