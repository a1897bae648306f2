"""Installs the packages and runs them. Needs root; start it with packaging/src/test/run."""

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

import yaml

CHECKOUT = Path(__file__).resolve().parents[3]
TARGET = CHECKOUT / "packaging/target"
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
TIMEOUT_S = 120


class Machine:
    """A copy-on-write view of this machine's root file system."""

    def __init__(self):
        work = Path(tempfile.mkdtemp(dir=os.environ["SCRATCH"]))
        for name in ("upper", "work", "root"):
            (work / name).mkdir()
        self.root = work / "root"
        layers = f"lowerdir=/,upperdir={work}/upper,workdir={work}/work"
        for mount in (
            ["-t", "overlay", "-o", layers, "overlay", self.root],
            ["-t", "proc", "proc", self.root / "proc"],
            ["--rbind", "/dev", self.root / "dev"],
        ):
            subprocess.run(["mount", *mount], check=True)
        self.path("/etc/hosts").write_text(
            "127.0.0.1 localhost\n"
            + "".join(f"127.0.1.{n} node-{n}\n" for n in (1, 2, 3))
            + f"127.0.0.1 {os.uname().nodename}\n"
        )

    def path(self, name):
        return self.root / name.lstrip("/")

    def start(self, command, user="0:0", environment=None):
        return subprocess.Popen(
            ["chroot", f"--userspec={user}", self.root, *command],
            env={"PATH": PATH, **(environment or {})},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, line, user="0:0", environment=None, text="", exit_code=0):
        process = self.start(shlex.split(line), user, environment)
        output, _ = process.communicate(text, TIMEOUT_S)
        assert process.returncode == exit_code, f"{line}: {output}"
        return output


class PackagesTest(unittest.TestCase):
    def await_ready(self, node):
        self.addCleanup(node.communicate)
        self.addCleanup(node.kill)
        output = ""
        for line in node.stdout:
            output += line
            if "is ready" in line:
                return output
        self.fail(output)

    def stop(self, node):
        node.send_signal(signal.SIGTERM)
        self.assertEqual(node.wait(TIMEOUT_S), 0)

    def test_deb_serves_records_as_its_own_user_and_a_purge_keeps_them(self):
        machine = Machine()
        (deb,) = TARGET.glob("*.deb")
        machine.path("/tidemark.deb").write_bytes(deb.read_bytes())
        machine.run("dpkg --install /tidemark.deb")
        unit_file = "/usr/lib/systemd/system/tidemark.service"
        self.assertEqual(machine.run(f"systemd-analyze verify {unit_file}"), "")
        unit = dict(
            re.findall(r"(?m)^(\w+)=(.*)$", machine.path(unit_file).read_text())
        )
        start, user = unit["ExecStart"], f"{unit['User']}:{unit['User']}"
        self.assertIn("format", machine.run(start, user, exit_code=1))
        typo = {"TIDEMARK_FORMAT": "yes"}
        self.assertIn("true or false", machine.run(start, user, typo, exit_code=2))
        machine.run("cat /etc/tidemark/server.properties", "65534:65534", exit_code=1)

        variables = {"TIDEMARK_FORMAT": "true", "KAFKA_NUM_PARTITIONS": "2"}
        node = machine.start([start], user, variables)
        self.await_ready(node)
        self.assertNotEqual(Path(f"/proc/{node.pid}").stat().st_uid, 0)
        machine.run("tidemark produce tides", text="high\n")
        self.assertIn("partitions 2", machine.run("tidemark topic describe tides"))
        self.stop(node)

        machine.run("dpkg --purge tidemark")
        self.assertFalse(machine.path("/usr/share/tidemark").exists())
        machine.run("dpkg --install /tidemark.deb")
        node = machine.start([start], user, variables)
        self.assertIn("formatted already", self.await_ready(node))
        consume = "tidemark consume tides --from-beginning --max-messages 1"
        self.assertEqual(machine.run(consume), "high\n")
        self.stop(node)

    def test_image_forms_the_cluster_of_the_compose_file(self):
        compose = yaml.safe_load((CHECKOUT / "deploy/compose.yaml").read_text())
        given = {"CLUSTER_ID": "kVf3bqXvT0-0XcJpQ1mKbw", "TIDEMARK_FORMAT": "true"}
        nodes = []
        for service in compose["services"].values():
            machine = Machine()
            image = unpack_image(machine)
            variables = dict(entry.split("=", 1) for entry in image["Env"])
            for name, value in service["environment"].items():
                variables[name] = re.sub(r"\$\{(\w+):.*}", lambda m: given[m[1]], value)
            nodes.append(machine.start(image["Entrypoint"], image["User"], variables))
        for node in nodes:
            self.await_ready(node)

        tidemark = "/usr/share/tidemark/bin/tidemark"
        machine.run(f"{tidemark} topic create tides --replication-factor 3")
        machine.run(f"{tidemark} produce tides", text="high\n")
        self.stop(nodes[0])
        consume = "consume tides -b localhost:9094 --from-beginning --max-messages 1"
        self.assertEqual(machine.run(f"{tidemark} {consume}"), "high\n")

    def test_sbom_lists_exactly_the_shipped_jars(self):
        server = CHECKOUT / "server/target"
        sbom = json.loads((server / "sbom/tidemark.cdx.json").read_text())
        parts = [sbom["metadata"]["component"], *sbom["components"]]
        listed = {f"{part['name']}-{part['version']}" for part in parts}
        jars = (server / "dist/lib").glob("*.jar")
        self.assertEqual(listed, {re.sub("-linux-.*", "", jar.stem) for jar in jars})


def unpack_image(machine):
    """The machine stands in for the base image. Returns the image's container config."""
    with tarfile.open(TARGET / "jib-image.tar") as image:

        def blob(descriptor):
            return image.extractfile("blobs/" + descriptor["digest"].replace(":", "/"))

        index = json.load(image.extractfile("index.json"))
        manifest = json.load(blob(index["manifests"][0]))
        for layer in manifest["layers"]:
            extract = ["tar", "--warning=none", "-xzpC", machine.root]
            subprocess.run(extract, input=blob(layer).read(), check=True)
        return json.load(blob(manifest["config"]))["config"]


if __name__ == "__main__":
    unittest.main()
