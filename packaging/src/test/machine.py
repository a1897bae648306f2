"""Scratch machines for the package tests, and the commands of a documentation page."""

import json
import os
import re
import shlex
import signal
import subprocess
import tarfile
import tempfile
import unittest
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
