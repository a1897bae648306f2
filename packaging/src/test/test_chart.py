"""Renders the Helm chart and runs its pods. Start it with packaging/src/test/run."""

import http.client
import os
import re
import shutil
import ssl
import subprocess
import unittest
from typing import Any

import yaml
from kubelet import Cluster, address
from machine import CHECKOUT, Detached, await_condition, documented, scratch, shell

CHART = CHECKOUT / "deploy/helm/tidemark"
VALID = {
    "clusterId": "kVf3bqXvT0-0XcJpQ1mKbw",
    "bootstrap": True,
    "tls": {"secretName": "tls"},
    "scram": {"secretName": "users"},
}
PLAINTEXT = {"plaintext": True, "tls": {}, "scram": {}}


def helm(*words: str, **values: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [os.environ["HELM"], *words, CHART, "--values", "-"],
        input=yaml.safe_dump({**VALID, **values}),
        capture_output=True,
        text=True,
        check=False,
    )


def render(**values: object) -> dict[str, Any]:
    done = helm("template", "a", **values)
    assert done.returncode == 0, done.stderr
    return {manifest["kind"]: manifest for manifest in yaml.safe_load_all(done.stdout)}


@unittest.skipUnless(
    os.path.exists(os.environ["HELM"]),
    "needs Helm: install it or micromamba, delete .ci/tools and run .ci/install-tools",
)
class ChartTest(unittest.TestCase):
    def test_it_passes_the_linter(self) -> None:
        for values in ({}, PLAINTEXT):
            done = helm("lint", "--strict", **values)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_version_is_the_projects(self) -> None:
        version = re.search("<version>(.*)<", (CHECKOUT / "pom.xml").read_text())[1]
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual(chart["appVersion"], version)

    def test_values_that_would_open_or_break_the_cluster_are_rejected(self) -> None:
        for values, message in (
            ({"clusterId": ""}, "random-uuid"),
            ({"bootstrap": None}, "bootstrap=true"),
            ({"bootstrap": "false"}, "bootstrap"),
            ({"replicas": 2}, "at least controllers"),
            ({"scram": {}}, "or plaintext=true"),
            ({"plaintext": True}, "would ignore"),
            ({"tls": {"secretname": "tls"}}, "secretname"),
            ({"config": {"authorizer.class.name": ""}}, "sets authorizer.class.name"),
            ({"config": {"log.dir": "/x"}}, "sets log.dir"),
            ({"config": {"listener.name.NODES.ssl.client.auth": "none"}}, "sets"),
            ({"config": {"num.partitions=3": ""}}, "num.partitions=3"),
            ({"config": {"log.retention.ms": 2**63 - 1}}, "in quotes"),
            ({"config": {"ssl.client.auth": "required"}}, "probes"),
            ({"env": [{"name": "KAFKA_SUPER_USERS", "value": "x"}]}, "in config"),
            ({"env": [{"name": "A", "value": 1}]}, "want string"),
            ({"env": ["A=1"]}, "want object"),
            ({"podAnnotations": {"scrape": True}}, "want string"),
            ({"image": {"pullPolicy": "always"}}, "Always"),
            ({"image": {"pullSecrets": ["name"]}}, "want object"),
            ({"storage": {"size": "10GB"}}, "10GB"),
            ({"tls": {"secretName": "a", "subject": "/CN=a"}}, "RFC2253"),
            ({"tls": {"secretName": "a", "subject": "CN=a, O=b"}}, "RFC2253"),
            ({"scram": {"secretName": "a", "superUsers": ["User:a"]}}, "without"),
        ):
            done = helm("template", **values)
            self.assertNotEqual(done.returncode, 0, values)
            self.assertIn(message, done.stderr)

    def test_only_a_changed_config_restarts_the_pods(self) -> None:
        def pod(**values: object) -> dict[str, Any]:
            return render(**values)["StatefulSet"]["spec"]["template"]

        self.assertEqual(pod(), pod(bootstrap=False, replicas=5))
        self.assertNotEqual(pod(), pod(config={"num.partitions": 2}))

    def test_further_pods_are_only_brokers_and_configs_keep_their_values(self) -> None:
        config = {"log.retention.bytes": 10**10, "a": False, "b": "x\\y\nz=1"}
        release = render(replicas=4, config=config, **PLAINTEXT)
        lines = release["ConfigMap"]["data"]["a-tidemark-3.properties"].splitlines()
        for line in (
            "process.roles=broker",
            "log.retention.bytes=10000000000",
            "a=false",
            r"b=x\\y\nz=1",
        ):
            self.assertIn(line, lines)
        self.assertEqual(
            release["PodDisruptionBudget"]["spec"],
            {
                "maxUnavailable": 1,
                "selector": release["StatefulSet"]["spec"]["selector"],
            },
        )

    def test_segments_fit_the_volume(self) -> None:
        for values, expected in (
            ({}, 80 << 20),
            ({"storage": {"size": "12.8G"}}, 10**8),
            ({"storage": {"size": "100Mi"}}, 8 << 20),
            ({"storage": {"size": "2Ti"}}, 1 << 30),
            ({"config": {"log.segment.bytes": 2000000}}, 2000000),
        ):
            text = render(**values)["ConfigMap"]["data"]["a-tidemark-0.properties"]
            self.assertIn(f"log.segment.bytes={expected}", text.splitlines())

    def test_configs_take_switches_line_ends_and_further_providers(self) -> None:
        config = {
            "tidemark.leader.lease": False,  # what YAML makes of off
            "a": "x\ry\u2028z",
            "config.providers": "env",
            "broker.rack": "${env:KAFKA_ZONE}",
        }
        release = render(config=config, env=[{"name": "KAFKA_ZONE", "value": "a"}])
        lines = release["ConfigMap"]["data"]["a-tidemark-0.properties"].splitlines()
        for line in (
            "tidemark.leader.lease=off",
            r"a=x\ry\u2028z",
            "config.providers=directory,env",
        ):
            self.assertIn(line, lines)

    def test_the_documented_commands_carry_a_record_with_tls_and_scram(self) -> None:
        work, state = scratch(), scratch()
        (work / "deploy").symlink_to(CHECKOUT / "deploy")
        self.addCleanup(Detached.kill_all, state)
        secrets, install, use = documented("kubernetes.md", "Installing")

        def run(block: str) -> str:
            launcher = f'PATH="$PATH:{CHECKOUT}/distribution/target/dist/bin"\n'
            return shell(launcher + block, work, {"CLUSTER": str(state)})

        run(secrets)
        for file in (work / "admin", state / "secrets/tidemark-users/admin"):
            file.write_text(
                "a, b] #'$c&\n"
            )  # characters that some parser treats specially
        run(install)
        self.assertEqual(run(use), "Hello, tide\n")

        cluster = Cluster(state)
        self.assert_probes_pass(cluster)
        (as_admin,) = re.findall(r"(?m)^as_admin\(\).*\n", use)
        wrong = "kubectl exec -i tidemark-0 -c tidemark -- sh -c 'sed s/a,/b,/ /tmp/admin.properties > /tmp/wrong"
        wrong += "; tidemark topic list --command-config /tmp/wrong' 2>&1 || true"
        self.assertIn("invalid credentials", run(wrong))

        # A renewed certificate, and then a controller with a new volume.
        before = ssl.get_server_certificate((address(0), 9092))
        run(re.sub(r"(?m)^(openssl req -x509|openssl rand|kubectl).*", "", secrets))
        for name in ("tls.key", "tls.crt"):
            shutil.copy(work / name, state / "secrets/tidemark-tls")
        cluster.volume("tidemark-0", "tls")
        await_condition(
            lambda: ssl.get_server_certificate((address(0), 9092)) != before
        )

        cluster.process(2).stop()
        shutil.rmtree(state / "tidemark-2-data")
        cluster.run_pods([2])
        self.assertRegex(run(as_admin + "as_admin quorum"), r"(?mi)^2 .*observer")
        replace = "as_admin quorum remove-voter 2\n"
        replace += "as_admin quorum add-voter --config /etc/tidemark/nodes/tidemark-2.properties"
        login = use[: use.index(as_admin)] + as_admin
        self.assertIn(
            "Added voter 2", run(login.replace("tidemark-0", "tidemark-2") + replace)
        )

    def assert_probes_pass(self, cluster: Cluster) -> None:
        (container,) = cluster.spec["containers"]
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        as_the_kubelet = ssl.create_default_context()
        as_the_kubelet.check_hostname = False
        as_the_kubelet.verify_mode = ssl.CERT_NONE
        for ordinal in cluster.ordinals:
            for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
                probe = container[kind]["httpGet"]
                self.assertEqual(probe["scheme"], "HTTPS")
                connection = http.client.HTTPSConnection(
                    address(ordinal), ports[probe["port"]], context=as_the_kubelet
                )
                self.addCleanup(connection.close)
                connection.request("GET", probe["path"])
                self.assertEqual(connection.getresponse().read(), b"ok\n")
