"""Scratch machines for the package tests, and the commands of a documentation page."""

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import tarfile
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import IO, Any

CHECKOUT = Path(__file__).resolve().parents[3]
TARGET = CHECKOUT / "packaging/target"
STAND_INS = Path(__file__).resolve().parent / "stand-ins"
PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
TIMEOUT_S = 120

Variables = dict[str, str]
Process = subprocess.Popen[str]


def scratch() -> Path:
    return Path(tempfile.mkdtemp(dir=os.environ["SCRATCH"]))


def documented(page: str, heading: str) -> list[str]:
    """The shell blocks between a heading and the next one."""
    text = (CHECKOUT / "docs" / page).read_text()
    section = re.split(r"(?m)^##+ ", text.split(f"# {heading}\n", 1)[1])[0]
    return re.findall(r"(?ms)^```sh\n(.*?)^```", section)


def shell(script: str, directory: Path, variables: Variables) -> str:
    """Runs a documented block outside the machines, with the stand-ins on its PATH."""
    done = subprocess.run(
        ["bash", "-euo", "pipefail", "-c", script],
        cwd=directory,
        env={**os.environ, "PATH": f"{STAND_INS}:{os.environ['PATH']}", **variables},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
        check=False,
    )
    assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
    return done.stdout


class Machine:
    """A copy-on-write view of this machine's root file system."""

    def __init__(self, root: Path, network: str = "") -> None:
        self.root = root
        self.network = network

    @classmethod
    def create(cls, network: str = "") -> "Machine":
        """`network` names a network namespace; by default all machines share one."""
        work = scratch()
        for name in ("upper", "work", "root"):
            (work / name).mkdir()
        machine = cls(work / "root", network)
        layers = f"lowerdir=/,upperdir={work}/upper,workdir={work}/work"
        for mount in (
            ["-t", "overlay", "-o", layers, "overlay", machine.root],
            ["-t", "proc", "proc", machine.root / "proc"],
            ["--rbind", "/dev", machine.root / "dev"],
        ):
            subprocess.run(["mount", *mount], check=True)
        machine.path("/etc/hosts").write_text(
            "127.0.0.1 localhost\n"
            + "".join(f"127.0.1.{n} node-{n}\n" for n in (1, 2, 3))
            + f"127.0.0.1 {os.uname().nodename}\n"
        )
        return machine

    def path(self, name: str) -> Path:
        return self.root / name.lstrip("/")

    def mount(self, directory: Path, name: str) -> None:
        self.path(name).mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "--bind", directory, self.path(name)], check=True)

    def enter(self, command: list[str], user: str) -> list[str]:
        """The command line that runs `command` in this machine."""
        network = (
            ["nsenter", f"--net=/run/netns/{self.network}"] if self.network else []
        )
        return [*network, "chroot", f"--userspec={user}", str(self.root), *command]

    def start(
        self, command: list[str], user: str = "0:0", variables: Variables | None = None
    ) -> Process:
        return subprocess.Popen(
            self.enter(command, user),
            env={"PATH": PATH, **(variables or {})},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(
        self,
        command: str | list[str],
        user: str = "0:0",
        variables: Variables | None = None,
        text: str = "",
        exit_code: int = 0,
    ) -> str:
        words = shlex.split(command) if isinstance(command, str) else command
        process = self.start(words, user, variables)
        output, _ = process.communicate(text, TIMEOUT_S)
        assert process.returncode == exit_code, f"{command}: {output}"
        return output

    def unpack_image(self, file: Path = TARGET / "jib-image.tar") -> dict[str, Any]:
        """This machine stands in for the base image. Returns the image's config."""
        with tarfile.open(file) as image:

            def blob(descriptor: dict[str, str]) -> IO[bytes]:
                return image.extractfile(
                    "blobs/" + descriptor["digest"].replace(":", "/")
                )

            index = json.load(image.extractfile("index.json"))
            manifest = json.load(blob(index["manifests"][0]))
            for layer in manifest["layers"]:
                extract = ["tar", "--warning=none", "-xzpC", self.root]
                subprocess.run(extract, input=blob(layer).read(), check=True)
            return json.load(blob(manifest["config"]))


def image_variables(image: dict[str, Any]) -> Variables:
    return dict(entry.split("=", 1) for entry in image["config"]["Env"])


def await_condition(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)


class Detached:
    """A container's process, which outlives the stand-in that starts it."""

    def __init__(self, name: Path) -> None:
        self.state = name.with_suffix(".json")
        self.output = name.with_suffix(".log")

    @staticmethod
    def kill_all(directory: Path) -> None:
        for state in directory.glob("*.json"):
            Detached(state).stop(signal.SIGKILL)

    def start(
        self, machine: Machine, command: list[str], user: str, variables: Variables
    ) -> subprocess.Popen[bytes]:
        with self.output.open("w") as log:
            process = subprocess.Popen(
                machine.enter(command, user),
                env=variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        state = [process.pid, str(machine.root), machine.network, user, variables]
        self.state.write_text(json.dumps(state))
        return process

    def log(self) -> str:
        return self.output.read_text()

    def await_ready(self, process: subprocess.Popen[bytes]) -> None:
        await_condition(lambda: "is ready" in self.log() or process.poll() is not None)
        assert process.poll() is None, self.log()

    def execute(self, command: list[str]) -> int:
        _, root, network, user, variables = json.loads(self.state.read_text())
        entered = Machine(Path(root), network).enter(command, user)
        return subprocess.call(entered, env=variables)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        pid = json.loads(self.state.read_text())[0]
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, how)
        await_condition(lambda: not Path(f"/proc/{pid}/root").exists())
        self.state.unlink()


class NodeTest(unittest.TestCase):
    def await_ready(self, node: Process) -> str:
        self.addCleanup(node.communicate)
        self.addCleanup(node.kill)
        output = ""
        for line in node.stdout:
            output += line
            if "is ready" in line:
                return output
        self.fail(output)

    def stop(self, node: Process) -> None:
        node.send_signal(signal.SIGTERM)
        self.assertEqual(node.wait(TIMEOUT_S), 0)
