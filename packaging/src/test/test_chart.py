"""Renders the Helm chart. Start it with packaging/src/test/run."""

import os
import re
import subprocess
import unittest
from typing import Any

import yaml
from manual import CHECKOUT

CHART = CHECKOUT / "deploy/helm/tidemark"
VALID = {
    "clusterId": "kVf3bqXvT0-0XcJpQ1mKbw",
    "bootstrap": True,
    "tls": {"secretName": "tls"},
    "scram": {"secretName": "users"},
}
BUCKET = {"url": "s3://b/history", "region": "eu-west-1", "secretName": "keys"}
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


needs_helm = unittest.skipUnless(
    os.path.exists(os.environ["HELM"]),
    "needs Helm: install it or micromamba, delete .ci/tools and run .ci/install-tools",
)


@needs_helm
class ChartTest(unittest.TestCase):
    def test_it_passes_the_linter(self) -> None:
        for values in ({}, PLAINTEXT, {"clusterId": ""}, {"hooks": None}):
            done = helm("lint", "--strict", **values)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_version_is_the_projects(self) -> None:
        version = re.search("<version>(.*)<", (CHECKOUT / "pom.xml").read_text())[1]
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual(chart["appVersion"], version)

    def test_values_that_would_open_or_break_the_cluster_are_rejected(self) -> None:
        for values, message in (
            ({"podLabels": {"app.kubernetes.io/name": "x"}}, "from podLabels"),
            ({"fullnameOverride": "My_Log"}, "My_Log"),
            ({"hooks": {"throttle": "fast"}}, "fast"),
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
            ({**PLAINTEXT, "external": {"type": "NodePort"}}, "all rights"),
            ({"external": {"type": "LoadBalancer", "host": "a"}}, "{id}"),
            (
                {"external": {"type": "NodePort", "loadBalancerSourceRanges": ["a"]}},
                "restrict nothing",
            ),
            ({"backup": {"to": "/backups/main"}}, "claimName"),
            ({"tieredStorage": {**BUCKET, "url": ""}}, "names no bucket"),
            ({"tieredStorage": {**BUCKET, "url": "b/x"}}, "b/x"),
            ({"tieredStorage": {**BUCKET, "region": ""}}, "for another store"),
            ({"tieredStorage": {**BUCKET, "secretName": ""}}, "set either"),
            ({"tieredStorage": {**BUCKET, "credentials": "instance"}}, "set either"),
            ({"tieredStorage": BUCKET, "backup": {"to": "s3://b"}}, "overlap"),
            ({"metrics": {"enabled": True}}, "needs a login"),
            (
                {"rack": {"nodeLabel": "a"}, "config": {"broker.rack": "a"}},
                "from config",
            ),
            ({"apply": {"file": "a"}, "hooks": {"enabled": False}}, "a hook applies"),
            ({"trial": True, "replicas": 5}, "to grow it"),
            ({"scram": {"secretName": "a", "superUsers": ["User:a"]}}, "without"),
        ):
            done = helm("template", **values)
            self.assertNotEqual(done.returncode, 0, values)
            self.assertIn(message, done.stderr)

    def test_only_a_changed_config_restarts_the_pods(self) -> None:
        def pod(**values: object) -> dict[str, Any]:
            return render(**values)["StatefulSet"]["spec"]["template"]

        self.assertEqual(pod(), pod(bootstrap=False, replicas=5))
        self.assertEqual(pod(), pod(clusterId="", bootstrap=None, replicas=2))
        self.assertEqual(
            pod(), pod(maintenance=[0], apply={"file": "a"}, backup={"to": "s3://a/b"})
        )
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

    def test_a_parent_chart_can_name_and_label_the_pods(self) -> None:
        release = render(enabled=True, fullnameOverride="log", podLabels={"a": "b"})
        self.assertIn("log-0.properties", release["ConfigMap"]["data"])
        selector = release["Service"]["spec"]["selector"]
        for kind, is_selected in (("StatefulSet", True), ("Job", False)):
            labels = release[kind]["spec"]["template"]["metadata"]["labels"]
            self.assertEqual(labels["a"], "b")
            self.assertEqual(selector.items() <= labels.items(), is_selected)

    def test_the_schema_registry_listens_only_when_it_is_enabled(self) -> None:
        for enabled in (False, True):
            release = render(schemas={"enabled": enabled})
            config = release["ConfigMap"]["data"]["a-tidemark-0.properties"]
            self.assertEqual(
                "tidemark.schemas.listener=0.0.0.0:8081" in config, enabled
            )
            ports = [port["port"] for port in release["Service"]["spec"]["ports"]]
            self.assertEqual(8081 in ports, enabled)

    def test_the_bucket_takes_keys_from_a_secret_that_may_be_missing(self) -> None:
        release = render(tieredStorage=BUCKET, backup={"to": "s3://b/history-backups"})
        config = release["ConfigMap"]["data"]["a-tidemark-0.properties"]
        self.assertIn("tidemark.remote.url=s3://b/history\n", config)
        self.assertIn("tidemark.remote.key.file=/etc/tidemark/bucket\n", config)
        pod = release["StatefulSet"]["spec"]["template"]["spec"]
        volume = next(one for one in pod["volumes"] if one["name"] == "bucket")
        self.assertEqual(volume["secret"]["secretName"], "keys")
        self.assertTrue(volume["secret"]["optional"])
        self.assertIn("/etc/tidemark/bucket", str(pod["containers"][0]["volumeMounts"]))
        self.assertNotIn("tidemark.remote", str(render()["ConfigMap"]))

    def test_the_bucket_takes_the_role_of_a_service_account(self) -> None:
        role = {**BUCKET, "secretName": "", "credentials": "web-identity"}
        self.assertIn("service account", helm("template", tieredStorage=role).stderr)
        release = render(tieredStorage=role, serviceAccount={"annotations": {"a": "b"}})
        config = release["ConfigMap"]["data"]["a-tidemark-0.properties"]
        self.assertIn("tidemark.remote.credentials=web-identity\n", config)
        self.assertNotIn("key.file", config)

    def test_no_pod_forms_a_cluster_with_bootstrap_off(self) -> None:
        files = render(clusterId="", bootstrap=False)["ConfigMap"]["data"]
        self.assertIn("tidemark.join=", files["a-tidemark-0.properties"])
        self.assertNotIn("tidemark.form=", files["a-tidemark-0.properties"])

    def test_an_installation_renders_no_permission_and_no_record(self) -> None:
        for values in ({}, {"clusterId": "", "bootstrap": None}, {"trial": True}):
            text = helm("template", "a", **values).stdout
            self.assertEqual(
                text, helm("template", "--is-upgrade", "a", **values).stdout
            )
            names = [one["metadata"]["name"] for one in yaml.safe_load_all(text)]
            self.assertIn("a-tidemark", names)
            self.assertNotIn("a-tidemark-0-started", names)

    def test_only_the_first_container_has_a_token_and_it_writes_only_records(
        self,
    ) -> None:
        release = render()
        self.assertEqual(
            [(one["verbs"], one["resourceNames"]) for one in release["Role"]["rules"]],
            [
                (["get"], ["a-tidemark"]),
                (["create", "patch"], [f"a-tidemark-{n}-started" for n in range(3)]),
            ],
        )
        pod = release["StatefulSet"]["spec"]["template"]["spec"]
        (subject,) = release["RoleBinding"]["subjects"]
        self.assertEqual(subject["name"], release["ServiceAccount"]["metadata"]["name"])
        self.assertEqual(subject["name"], pod["serviceAccountName"])
        self.assertEqual(subject["name"], pod["serviceAccount"])
        self.assertFalse(pod["automountServiceAccountToken"])
        self.assertNotIn("/etc/tidemark/api", str(pod["containers"]))

        release = render(serviceAccount={"name": "own"})
        self.assertNotIn("ServiceAccount", release)
        self.assertEqual(release["RoleBinding"]["subjects"][0]["name"], "own")

    def test_clients_outside_get_what_protects_those_inside(self) -> None:
        release = render(
            external={
                "type": "LoadBalancer",
                "host": "k{id}.example",
                "annotations": {"name": "k{id}"},
            },
            config={"listener.name.CLIENTS.ssl.client.auth": "required"},
        )
        pod = release["StatefulSet"]["spec"]["template"]["metadata"]
        self.assertIn(
            "listener.name.external.ssl.client.auth=required",
            pod["annotations"]["tidemark/configs"].splitlines(),
        )

    def test_pods_of_the_last_release_get_no_configs_of_a_listener_that_they_lack(
        self,
    ) -> None:
        files = render(external={"type": "NodePort"})["ConfigMap"]["data"]
        self.assertNotIn("listener.name.external", files["a-tidemark-0.properties"])

    def test_the_security_context_and_the_spread_can_be_adjusted(self) -> None:
        pod = render(
            podSecurityContext={"runAsUser": None, "fsGroup": 7},
            topologySpreadConstraints=[{"topologyKey": "zone", "maxSkew": 2}],
            serviceAccount={"name": "own"},
        )["StatefulSet"]["spec"]["template"]
        self.assertNotIn("runAsUser", pod["spec"]["securityContext"])
        self.assertEqual(pod["spec"]["securityContext"]["fsGroup"], 7)
        self.assertEqual(pod["spec"]["serviceAccountName"], "own")
        (spread,) = pod["spec"]["topologySpreadConstraints"]
        self.assertEqual(spread["maxSkew"], 2)
        self.assertEqual(
            spread["labelSelector"]["matchLabels"], pod["metadata"]["labels"]
        )

    def test_its_alert_rules_are_the_shipped_ones(self) -> None:
        release = render(
            metrics={"enabled": True, "secretName": "a", "labels": {"release": "b"}}
        )
        rules = yaml.safe_load((CHECKOUT / "deploy/rules.yml").read_text())
        self.assertEqual(
            release["PrometheusRule"]["spec"],
            rules,
            "copy deploy/rules.yml to the chart's files/",
        )
        for kind in ("PrometheusRule", "ServiceMonitor"):
            self.assertEqual(release[kind]["metadata"]["labels"]["release"], "b")
