"""Runs the chart's format.sh with a stand-in for the commands. Start it with packaging/src/test/run."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from manual import CHECKOUT

SCRIPT = CHECKOUT / "deploy/helm/tidemark/files/format.sh"

# The record keeps its first token, as on the API server.
COMMAND = """#!/bin/sh
case $1 in
  --help) echo allow-new-cluster ;;
  record-start)
    [ -f "$RECORDS/$3" ] || echo "$5" > "$RECORDS/$3"
    [ -z "$LOSE_RESPONSE" ] || exit 1
    echo "[0.003s][info][gc] Using Serial"
    if [ "$(cat "$RECORDS/$3")" = "$5" ]; then echo first; else echo again; fi ;;
esac
"""


class FirstStartTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.api = self.root / "etc/api"
        self.data = self.root / "volume/data"
        self.write("bin/tidemark", COMMAND).chmod(0o755)
        self.write("etc/api/namespace", "default")
        for pod in ("a-0", "a-1"):
            self.write(
                f"etc/nodes/{pod}.properties",
                "process.roles=broker,controller\ntidemark.form=a-0.a:9093,a-1.a:9093\n",
            )

    def write(self, name: str, text: str = "") -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def start(self, pod: str = "a-0", lose_response: bool = False) -> str:
        script = (
            SCRIPT.read_text()
            .replace("/tmp/arguments", f"{self.root}/arguments")
            .replace("/etc/tidemark", f"{self.root}/etc")
            .replace("/var/lib/tidemark", f"{self.root}/volume")
        )
        done = subprocess.run(
            ["sh", "-c", script, "format.sh", pod],
            env={
                "PATH": f"{self.root}/bin:{os.environ['PATH']}",
                "RECORDS": str(self.api),
                "LOSE_RESPONSE": "yes" if lose_response else "",
            },
            capture_output=True,
            text=True,
            check=False,
        )
        return done.stdout + done.stderr

    def may_form(self) -> bool:
        return (self.data / "tidemark-allow-new-cluster").exists()

    def lose_volume(self) -> None:
        shutil.rmtree(self.root / "volume")

    def test_only_the_first_volume_gets_the_permission(self) -> None:
        self.start()
        self.assertTrue(self.may_form())

        self.lose_volume()
        self.assertIn("has run before", self.start())
        self.assertFalse(self.may_form())

    def test_a_lost_response_is_repeated(self) -> None:
        self.start(lose_response=True)
        self.assertFalse(self.may_form())

        self.start()
        self.assertTrue(self.may_form())

    def test_another_pods_data_forbids_a_new_cluster(self) -> None:
        self.write("volume/data/meta.properties")
        self.start("a-1")
        self.lose_volume()

        self.assertIn("has run before", self.start())
        self.assertFalse(self.may_form())

    def test_a_pod_that_waits_to_join_forbids_nothing(self) -> None:
        self.write("volume/data/meta.properties")
        self.write("volume/data/tidemark-joining")
        self.start("a-1")
        self.lose_volume()

        self.start()
        self.assertTrue(self.may_form())

    def test_a_single_controller_is_not_told_to_join(self) -> None:
        self.write("etc/api/a-0-started", "other")
        for voters, can_join in (
            ("0@a-0:9093:x", False),
            ("0@a-0:9093:x,1@a-1:9093:y", True),
        ):
            self.write("etc/nodes/a-0.format", f"--initial-controllers {voters}\n")
            output = self.start()
            self.assertIn("delete its volume claims", output)
            self.assertEqual("bootstrap=false" in output, can_join)
