"""The Python drivers' side of the line protocol."""

import os
import sys
from collections.abc import Iterator


def report(*words: object) -> None:
    """Prints a line in one system call, since several threads report."""
    os.write(sys.stdout.fileno(), (" ".join(map(str, words)) + "\n").encode())


def requested_writes() -> Iterator[tuple[int, str]]:
    """Yields each partition and key, and ends the process with its input."""
    for line in sys.stdin:
        partition, key = line.split()
        yield int(partition), key
    os._exit(0)
