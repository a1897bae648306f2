"""Runs the commands of the manual, and waits for their effects."""

import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[3]
TARGET = CHECKOUT / "packaging/target"
TIMEOUT_S = 300


def documented(page: str, heading: str) -> list[str]:
    """The shell blocks between a heading and the next one."""
    text = (CHECKOUT / "docs" / page).read_text()
    section = re.split(r"(?m)^##+ ", text.split(f"# {heading}\n", 1)[1])[0]
    return re.findall(r"(?ms)^```sh\n(.*?)^```", section)


def shell(
    script: str,
    directory: Path | None = None,
    prefix: tuple[str, ...] = (),
    fails: bool = False,
) -> str:
    """Returns the standard output, with the standard error if the script is to fail."""
    done = subprocess.run(
        [*prefix, "bash", "-eo", "pipefail", "-c", script],
        cwd=directory,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=2 * TIMEOUT_S,
        check=False,
    )
    assert (done.returncode != 0) == fails, f"{script}\n{done.stdout}{done.stderr}"
    return done.stdout + (done.stderr if fails else "")


def await_condition(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(1)
