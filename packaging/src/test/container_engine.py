"""Stands in for docker, as far as docs/packages.md uses it. Its state is in $ENGINE.

A container is a scratch machine with the image's layers. All share one loopback
interface, so published ports need no forwarding. Unlike docker, -d returns only when
the node is ready, which stands in for the time that a person takes to type.
"""

import argparse
import os
import re
import subprocess
import sys
from pathlib import Path

import yaml
from machine import PATH, Detached, Machine, Variables, image_variables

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
        command = self.entry_point + arguments
        return Detached(STATE / name).start(
            self.machine, command, self.user, self.variables
        )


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
        Detached(STATE / given.name).await_ready(
            container.detach(given.name, given.arguments)
        )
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
                Detached(STATE / name).await_ready(process)
        case _:
            sys.exit(f"docker compose {words} is not expected")


def main(words: list[str]) -> None:
    match words:
        case ["load", "-i", file]:
            (STATE / "image").symlink_to(Path(file).resolve(strict=True))
        case ["run", *rest]:
            run(rest)
        case ["exec", "-i", name, *command] | ["exec", name, *command]:
            sys.exit(Detached(STATE / name).execute(command))
        case ["stop", name]:
            Detached(STATE / name).stop()
        case ["compose", "-f", file, *rest]:
            compose(Path(file), rest)
        case _:
            sys.exit(f"docker {words} is not expected")


if __name__ == "__main__":
    main(sys.argv[1:])
