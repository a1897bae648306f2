"""Follows docs/start/packages.md with the .deb under systemd."""

import os
import shutil
import subprocess
import unittest
import zipfile
from pathlib import Path

from manual import CHECKOUT, TARGET, await_condition, documented, shell
from real.load import Load

ROOT = Path(os.environ["STATE"]) / "root"
(DEB,) = TARGET.glob("*.deb")
(PREVIOUS_DEB,) = Path(os.environ["TIDEMARK_CACHE"], "previous").glob("*.deb")
INSTALL = f"dpkg --install /packaging/target/{DEB.name}"
CONFIG = "/etc/tidemark/server.properties"
ENABLED = ROOT / "etc/systemd/system/multi-user.target.wants/tidemark.service"
TIMER_ENABLED = ROOT / "etc/systemd/system/timers.target.wants/tidemark-backup.timer"


def sh(script: str, fails: bool = False) -> str:
    return shell(script, prefix=("runc", "exec", "machine"), fails=fails)


def unit(name: str) -> str:
    return sh(f"systemctl show tidemark --value -p {name}").strip()


def await_ready() -> None:
    journal = 'journalctl "_SYSTEMD_INVOCATION_ID=$(systemctl show tidemark --value -p InvocationID)" || :'
    await_condition(
        "the node", lambda: unit("SubState") == "running" and "is ready" in sh(journal)
    )


def setUpModule() -> None:
    (ROOT / "packaging/target").mkdir(parents=True)
    shutil.copy(DEB, ROOT / "packaging/target")
    shutil.copy(PREVIOUS_DEB, ROOT / "previous.deb")
    # So that the tests' clients reach the machine's loopback address.
    state = subprocess.check_output(["runc", "list"], text=True)
    with open(f"/proc/{state.split()[7]}/ns/net") as network:
        os.setns(network, os.CLONE_NEWNET)


class SystemdTest(unittest.TestCase):
    def tearDown(self) -> None:
        sh("""dpkg --purge tidemark; systemctl reset-failed
            rm -rf /var/lib/tidemark /etc/tidemark /etc/default/tidemark* /etc/systemd/system.control; systemctl daemon-reload""")

    def start_load(self) -> Load:
        sh("tidemark topic create orders --partitions 6")
        load = Load({"bootstrap.servers": "127.0.0.1:9092"})
        self.addCleanup(load.stop)
        return load

    def follow_the_manual(self) -> None:
        sh(documented("start/packages.md", "Debian")[0])
        await_ready()

    def test_a_node_survives_a_kill_and_a_reinstallation_and_a_purge_keeps_its_records(
        self,
    ) -> None:
        self.follow_the_manual()
        self.assertEqual(
            sh("systemd-analyze verify /usr/lib/systemd/system/tidemark*"), ""
        )
        self.assertEqual(sh(f"ps -o user= {unit('MainPID')}").strip(), "tidemark")
        sh(f"sudo -u nobody cat {CONFIG}", fails=True)
        self.assertFalse((ROOT / "var/lib/tidemark/.cache").exists())
        load = self.start_load()

        sh(
            f"systemctl set-property tidemark MemoryMax=400M MemoryLimit=400M; kill -KILL {unit('MainPID')}"
        )
        await_condition("a restart", lambda: unit("NRestarts") == "1")
        await_ready()
        pid = unit("MainPID")
        self.assertRegex(sh(f"tr '\\0' ' ' < /proc/{pid}/cmdline"), "-Xmx1[0-9][0-9]m")
        sh(f"""printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin /usr/sbin/policy-rc.d
            /var/lib/dpkg/info/tidemark.prerm remove; rm /usr/sbin/policy-rc.d; {INSTALL}""")
        self.assertEqual(
            unit("MainPID"), pid, "neither against the policy nor by an upgrade"
        )
        load.finish()

        sh("touch /usr/share/tidemark/lib/tidemark-25.aot; dpkg --remove tidemark")
        self.assertFalse((ROOT / "usr/share/tidemark").exists(), "with its archive")
        self.assertEqual(unit("ActiveState"), "inactive")
        self.assertTrue(ENABLED.is_symlink(), "for a reinstallation")
        sh("dpkg --purge tidemark")
        self.assertFalse(ENABLED.is_symlink())
        sh(
            f"{INSTALL}; echo TIDEMARK_FORMAT=true > /etc/default/tidemark; systemctl start tidemark"
        )
        await_ready()
        load.verify()

    def assert_stays_failed(self, message: str) -> None:
        self.assertEqual(
            (unit("ActiveState"), unit("ExecMainStatus")), ("failed", "78")
        )
        self.assertIn(message, sh("journalctl -u tidemark -n 12"))

    def test_a_start_fails_on_a_bad_config_and_a_node_that_must_stay_out_stays_down(
        self,
    ) -> None:
        self.follow_the_manual()
        sh(
            f"cp {CONFIG} /tmp/good; sed -i 's/^log.retention.hours=.*/log.retention.hours=7d/' {CONFIG}"
        )
        self.assertIn(
            "7d",
            sh(documented("start/packages.md", "Changing a config")[0], fails=True),
        )
        self.assertEqual(unit("ActiveState"), "active")
        sh("systemctl restart tidemark", fails=True)
        self.assert_stays_failed("7d")

        sh(
            f"cp /tmp/good {CONFIG}; printf '\\nlisteners=SSL://127.0.0.1:9092\\nssl.keystore.location=/late.p12\\n' >> {CONFIG}"
        )
        sh("systemctl start tidemark", fails=True)
        self.assertEqual(
            unit("ActiveState"), "activating", "the key store may still arrive"
        )
        sh(
            f"cp /tmp/good {CONFIG}; printf '\\nlog.dirs=/var/lib/tidemark/typo\\n' >> {CONFIG}; systemctl stop tidemark"
        )
        sh("systemctl start tidemark", fails=True)
        sh(f"cp /tmp/good {CONFIG}")
        await_ready()

        sh(
            f"echo 'this disk is a copy' > /var/lib/tidemark/__cluster_metadata-0/tidemark-excluded; kill -KILL {unit('MainPID')}"
        )
        await_condition("the unit to fail", lambda: unit("ActiveState") == "failed")
        self.assert_stays_failed("this disk is a copy")

    def test_backups_are_off_until_the_documented_commands_turn_them_on(self) -> None:
        self.follow_the_manual()
        self.assertFalse(TIMER_ENABLED.is_symlink())
        sh("echo high | tidemark produce tides")

        sh(documented("run/backup.md", "With systemd")[0])

        self.assertIn(
            "tides", sh("sudo -u tidemark tidemark backup --list /var/backups/tidemark")
        )
        self.assertIn("The last complete backup is", sh("tidemark doctor || :"))
        sh("systemctl is-active tidemark-backup.timer; dpkg --purge tidemark")
        sh("systemctl is-active tidemark-backup.timer", fails=True)
        self.assertFalse(TIMER_ENABLED.is_symlink())
        self.assertTrue(any((ROOT / "var/backups/tidemark").iterdir()))

    def test_the_last_release_is_upgraded_and_installed_again_under_load(self) -> None:
        sh(
            f"dpkg --install /previous.deb; sudo -u tidemark tidemark format --config {CONFIG}; systemctl start tidemark"
        )
        await_ready()
        load = self.start_load()
        for install in (INSTALL, "dpkg --install /previous.deb"):
            sh(f"{install}; systemctl restart tidemark")
            await_ready()
            load.await_progress()
        load.finish()
        load.verify()

    def test_it_opens_the_data_of_the_first_release(self) -> None:
        sh(INSTALL)
        with zipfile.ZipFile(
            CHECKOUT / "system-tests/src/test/upgrade/57ce7a5/one-node-stopped.zip"
        ) as archive:
            archive.extractall(ROOT / "fixture")
        # The first packages made the log directory the user's home.
        sh("""cp -r /fixture/node1/. /var/lib/tidemark; mkdir -p /var/lib/tidemark/.cache/tidemark
            chown -R tidemark: /var/lib/tidemark; systemctl start tidemark""")
        await_ready()

        records = sh("tidemark consume events --from-beginning --max-messages 9")
        self.assertGreaterEqual(len(records.splitlines()), 9)
