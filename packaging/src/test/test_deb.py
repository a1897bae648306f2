"""Installs the .deb in scratch machines. Start it with packaging/src/test/run."""

import os
import re
import shutil
import subprocess
import zipfile
from pathlib import Path

from machine import CHECKOUT, STAND_INS, TARGET, Machine, NodeTest, documented

(DEB,) = TARGET.glob("*.deb")
INSTALL = f"dpkg --install /packaging/target/{DEB.name}"
UNIT = "/usr/lib/systemd/system/tidemark.service"
ENABLED = "/etc/systemd/system/multi-user.target.wants/tidemark.service"
BACKUP = "/usr/lib/systemd/system/tidemark-backup"
TIMER_ENABLED = "/etc/systemd/system/timers.target.wants/tidemark-backup.timer"
CONSUME = "tidemark consume tides --from-beginning --max-messages 1"


def debian() -> Machine:
    machine = Machine.create()
    machine.path("/packaging/target").mkdir(parents=True)
    shutil.copy(DEB, machine.path("/packaging/target"))
    return machine


class DebTest(NodeTest):
    def with_a_node(self) -> Machine:
        """Follows the manual to a running node."""
        machine = debian()
        shutil.copy(STAND_INS / "systemctl", machine.path("/usr/bin"))
        machine.path("/run/systemd/system").mkdir(parents=True, exist_ok=True)
        machine.path(ENABLED).parent.mkdir(parents=True, exist_ok=True)
        self.addCleanup(machine.run, "systemctl stop tidemark.service")
        (block,) = documented("packages.md", "Debian")
        machine.run(["bash", "-ec", block], variables={"HOME": "/root"})
        return machine

    def test_backups_are_off_until_the_documented_commands_turn_them_on(self) -> None:
        machine = self.with_a_node()
        verify = f"systemd-analyze verify {BACKUP}.service {BACKUP}.timer"
        self.assertEqual(machine.run(verify), "")
        self.assertFalse(machine.path(TIMER_ENABLED).is_symlink())
        self.assertFalse(machine.path("/etc/default/tidemark-backup").exists())
        machine.run("tidemark produce tides", text="high\n")
        (block,) = documented("backup.md", "With systemd")

        machine.run(["bash", "-ec", block], variables={"HOME": "/root"})

        self.assertTrue(machine.path(TIMER_ENABLED).is_symlink())
        listing = "tidemark backup --list /var/backups/tidemark"
        self.assertIn("tides", machine.run(listing, "tidemark:tidemark"))
        self.assertIn("The last complete backup is", machine.run("tidemark doctor"))
        machine.path("/usr/sbin/policy-rc.d").unlink(missing_ok=True)
        machine.run("dpkg --purge tidemark")
        stopped = machine.path("/run/tidemark-backup.stopped").read_text()
        self.assertIn("tidemark-backup.timer", stopped)
        self.assertFalse(machine.path(TIMER_ENABLED).is_symlink())
        self.assertTrue(any(machine.path("/var/backups/tidemark").iterdir()))

    def test_the_documented_commands_start_a_node_and_removal_stops_it(self) -> None:
        machine = self.with_a_node()

        machine.run("tidemark produce tides", text="high\n")
        self.assertFalse(machine.path("/var/lib/tidemark/.cache").exists())
        ended, policy = (
            machine.path("/run/tidemark.ended"),
            machine.path("/usr/sbin/policy-rc.d"),
        )
        policy.write_text("#!/bin/sh\nexit 101\n")
        policy.chmod(0o755)
        machine.run("/var/lib/dpkg/info/tidemark.prerm remove")
        policy.unlink()
        machine.run(INSTALL)
        self.assertFalse(ended.exists(), "neither against the policy nor by an upgrade")
        self.assertEqual(machine.run(CONSUME), "high\n")

        machine.run("dpkg --remove tidemark")
        self.assertTrue(ended.exists())
        self.assertTrue(machine.path(ENABLED).is_symlink(), "for a reinstallation")
        machine.run("dpkg --purge tidemark")
        self.assertFalse(machine.path(ENABLED).is_symlink())

    def test_it_serves_records_as_its_own_user_and_a_purge_keeps_them(self) -> None:
        machine = debian()
        machine.run(INSTALL)
        self.assertEqual(machine.run(f"systemd-analyze verify {UNIT}"), "")
        unit = dict(re.findall(r"(?m)^(\w+)=(.*)$", machine.path(UNIT).read_text()))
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
        machine.run(INSTALL)
        node = machine.start([start], user, variables)
        self.assertIn("formatted already", self.await_ready(node))
        self.assertEqual(machine.run(CONSUME), "high\n")
        self.stop(node)

    def test_an_upgrade_opens_the_data_of_a_release(self) -> None:
        """PREVIOUS_DEB may name a released package; else this one is upgraded."""
        machine = debian()
        # The user as the first packages created it, with the log directory as its home.
        machine.run("useradd --system --user-group -d /var/lib/tidemark tidemark")
        shutil.copy(os.environ.get("PREVIOUS_DEB", DEB), machine.path("/previous.deb"))
        machine.run("dpkg --install /previous.deb")
        fixture = (
            CHECKOUT / "system-tests/src/test/upgrade/57ce7a5/one-node-stopped.zip"
        )
        with zipfile.ZipFile(fixture) as archive:
            archive.extractall(machine.path("/fixture"))
        machine.run("cp -r /fixture/node1/. /var/lib/tidemark")
        machine.run("mkdir -p /var/lib/tidemark/.cache/tidemark")
        machine.run("chown -R tidemark: /var/lib/tidemark")

        machine.run(INSTALL)

        service = "/usr/share/tidemark/bin/tidemark-service"
        node = machine.start([service], "tidemark:tidemark")
        self.await_ready(node)
        records = machine.run(
            "tidemark consume events --from-beginning --max-messages 9"
        )
        self.assertGreaterEqual(len(records.splitlines()), 9)
        self.stop(node)

    def test_lintian_finds_no_breach_of_debian_policy(self) -> None:
        lintian = ["lintian", "--allow-root", "--fail-on", "error,warning"]
        # The project has no mail address, and the jars of others are as they are.
        lintian += [
            "--suppress-tags=bogus-mail-host",
            "--dont-check-part=languages/java",
        ]
        done = subprocess.run(
            [*lintian, DEB],
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
