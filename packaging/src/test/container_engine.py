"""Stands in for docker, as far as docs/packages.md uses it. Its state is in $ENGINE.

A container is a scratch machine with the image's layers. All share one loopback
interface, so published ports need no forwarding.
"""

import argparse
import json
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import yaml
from machine import PATH, TIMEOUT_S, Machine, Variables, image_variables

STATE = Path(os.environ["ENGINE"])


class Container:
    def __init__(self, image: str, volumes: list[str], variables: Variables) -> None:
        assert image in ("tidemark", "tidemark:latest"), image
        self.machine = Machine.create()
        config = self.machine.unpack_image(STATE / "image")
        self.user = config["config"]["User"]
        self.entry_point = config["config"]["Entrypoint"]
        self.variables = {"PATH": PATH, **image_variables(config), **variables}
        for volume in volumes:
            name, place = volume.split(":")
            directory = STATE / f"{name}.volume"
            if not directory.exists():  # a new volume starts as a copy of its place
                copy = ["cp", "-a", self.machine.path(place), directory]
                subprocess.run(copy, check=True)
            self.machine.mount(directory, place)

    def run(self, arguments: list[str]) -> None:
        command = self.machine.enter(self.entry_point + arguments, self.user)
        sys.exit(subprocess.call(command, env=self.variables))

    def detach(self, name: str, arguments: list[str]) -> subprocess.Popen[bytes]:
        with (STATE / f"{name}.log").open("w") as log:
            process = subprocess.Popen(
                self.machine.enter(self.entry_point + arguments, self.user),
                env=self.variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        state = [process.pid, str(self.machine.root), self.user, self.variables]
        (STATE / f"{name}.json").write_text(json.dumps(state))
        return process


def await_condition(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)


def await_ready(name: str, process: subprocess.Popen[bytes]) -> None:
    """Stands in for the time that a person takes to type the next command."""
    log = STATE / f"{name}.log"
    await_condition(lambda: "is ready" in log.read_text() or process.poll() is not None)
    assert process.poll() is None, log.read_text()


def stop(name: str) -> None:
    state = STATE / f"{name}.json"
    pid = json.loads(state.read_text())[0]
    os.kill(pid, signal.SIGTERM)
    await_condition(lambda: not Path(f"/proc/{pid}/root").exists())
    state.unlink()


def service(file: Path, definition: dict) -> Container:
    lines = (file.parent / ".env").read_text().split()
    given = {**dict(line.split("=", 1) for line in lines), **os.environ}

    def substitute(match: re.Match[str]) -> str:
        name, kind, text = match.groups()
        return given[name] if kind == "?" else given.get(name, text)

    variables = {
        name: re.sub(r"\$\{(\w+):([-?])(.*)}", substitute, value)
        for name, value in definition["environment"].items()
    }
    return Container(definition["image"], definition["volumes"], variables)


def run(words: list[str]) -> None:
    parser = argparse.ArgumentParser()
    for flag in ("-d", "--rm"):
        parser.add_argument(flag, action="store_true")
    for option in ("-p", "-v", "-e"):
        parser.add_argument(option, action="append", default=[])
    parser.add_argument("--name")
    parser.add_argument("image")
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    given = parser.parse_args(words)
    container = Container(given.image, given.v, dict(e.split("=", 1) for e in given.e))
    if given.d:
        await_ready(given.name, container.detach(given.name, given.arguments))
    else:
        container.run(given.arguments)


def compose(file: Path, words: list[str]) -> None:
    services = yaml.safe_load(file.read_text())["services"]
    match words:
        case ["run", "--rm", name, *arguments]:
            service(file, services[name]).run(arguments)
        case ["up", "-d"]:
            started = {n: service(file, s).detach(n, []) for n, s in services.items()}
            for name, process in started.items():
                await_ready(name, process)
        case _:
            sys.exit(f"docker compose {words} is not expected")


def main(words: list[str]) -> None:
    match words:
        case ["load", "-i", file]:
            (STATE / "image").symlink_to(Path(file).resolve(strict=True))
        case ["run", *rest]:
            run(rest)
        case ["exec", "-i", name, *command] | ["exec", name, *command]:
            _, root, user, variables = json.loads((STATE / f"{name}.json").read_text())
            entered = Machine(Path(root)).enter(command, user)
            sys.exit(subprocess.call(entered, env=variables))
        case ["stop", name]:
            stop(name)
        case ["compose", "-f", file, *rest]:
            compose(Path(file), rest)
        case _:
            sys.exit(f"docker {words} is not expected")


if __name__ == "__main__":
    main(sys.argv[1:])
