"""What a user of the chart does. Each test has a namespace, and a release named tidemark."""

import itertools
import json
import os
import sys
import time
import unittest
from pathlib import Path
from typing import Any

import yaml
from manual import CHECKOUT, await_condition, documented, shell
from real.load import Config, Load

CHART = "deploy/helm/tidemark"
PREVIOUS_CHART = os.environ["TIDEMARK_CACHE"] + "/previous/" + CHART
PODS = "-l app.kubernetes.io/name=tidemark"
NODE_IP = "10.244.0.1"

# Five pods have to fit on two cores, and start quickly.
SMALL = {
    "resources": {"requests": {"cpu": "200m"}},
    "env": [{"name": "TIDEMARK_JVM_OPTS", "value": "-XX:TieredStopAtLevel=1"}],
    "minReadySeconds": 0,
}
numbers = itertools.count()


def section(heading: str) -> list[str]:
    return documented("run/kubernetes.md", heading)


class ReleaseTest(unittest.TestCase):
    def setUp(self) -> None:
        self.namespace = f"test-{next(numbers)}"
        self.work = Path(os.environ["STATE"]) / self.namespace
        self.work.mkdir()
        (self.work / "deploy").symlink_to(CHECKOUT / "deploy")
        self.values: dict[str, Any] = {**SMALL, "plaintext": True}
        self.client: Config = {
            "bootstrap.servers": f"tidemark.{self.namespace}.svc.cluster.local:9092",
            "log_level": 0,
        }
        self.step_start = time.monotonic()
        self.sh(f"""
            kubectl create namespace {self.namespace}
            kubectl label namespace {self.namespace} pod-security.kubernetes.io/enforce=restricted
            kubectl config set-context --current --namespace {self.namespace}""")
        self.addCleanup(self.remove_namespace)
        self.set()

    def run(self, result: unittest.TestResult) -> unittest.TestResult | None:
        self.count_problems = lambda: len(result.failures) + len(result.errors)
        self.problems_before = self.count_problems()
        return super().run(result)

    def remove_namespace(self) -> None:
        if self.count_problems() > self.problems_before:
            logs = """kubectl get pods; kubectl get events --field-selector type=Warning | tail
                for pod in $(kubectl get pods -o name); do kubectl logs $pod --all-containers --prefix --ignore-errors --tail 6 || :; done"""
            print(self.sh(logs), file=sys.stderr)
        self.sh(f"""
            kubectl delete statefulsets,jobs,cronjobs --all --cascade=orphan
            kubectl delete services --all
            kubectl delete pods --all --grace-period 1
            kubectl delete namespace {self.namespace} --wait=false""")

    def sh(self, script: str, fails: bool = False) -> str:
        return shell(script, self.work, fails=fails)

    def succeeds(self, script: str) -> bool:
        return self.sh(f"if ({script}) >&2; then echo yes; fi") == "yes\n"

    def step(self, name: str, load: Load | None = None) -> None:
        """Reports a step's duration, and the longest that a write waited in it."""
        waited = ""
        if load:
            load.await_progress()
            waited = f"; the longest write took {load.take_longest_wait_s():.2f} s"
        print(
            f"  {name}: {time.monotonic() - self.step_start:.0f} s{waited}",
            file=sys.stderr,
        )
        self.step_start = time.monotonic()

    def set(self, **values: object) -> None:
        """Edits values.yaml; None removes a value."""
        self.values = {
            k: v for k, v in {**self.values, **values}.items() if v is not None
        }
        (self.work / "values.yaml").write_text(yaml.safe_dump(self.values))

    def use_tls(self) -> None:
        secrets = section("Installing")[0]
        self.sh(
            secrets.replace("tidemark.default", f"tidemark.{self.namespace}").replace(
                "kafka.example.com", "outside.example"
            )
        )
        self.set(
            plaintext=None,
            tls={"secretName": "tidemark-tls"},
            scram={"secretName": "tidemark-users"},
        )
        self.client |= {
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": str(self.work / "ca.crt"),
            "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": "admin",
            "sasl.password": (self.work / "admin").read_text().strip(),
        }

    def upgrade(
        self, options: str = "", chart: str = CHART, fails: bool = False
    ) -> str:
        """Installs or upgrades, and waits for the pods."""
        output = self.sh(
            f"helm upgrade --install tidemark {chart} -f values.yaml {options}", fails
        )
        if not fails:
            self.await_settled()
        return output

    def uninstall(self) -> None:
        """Also deletes the volumes."""
        self.sh(f"""
            helm uninstall tidemark --wait
            kubectl wait --for=delete pods {PODS} --timeout 2m
            kubectl delete pvc {PODS}""")

    def get(self, what: str) -> dict[str, Any]:
        return json.loads(self.sh(f"kubectl get {what} -o json"))

    def await_settled(self) -> None:
        def is_settled() -> bool:
            own, *pods = self.get(f"statefulsets,pods {PODS}")["items"]
            return (
                own["status"].get("observedGeneration") == own["metadata"]["generation"]
                and len(pods) == own["spec"]["replicas"]
                and all(
                    "deletionTimestamp" not in pod["metadata"]
                    and pod["metadata"]["labels"]["controller-revision-hash"]
                    == own["status"]["updateRevision"]
                    and pod["status"].get("containerStatuses", [{}])[0].get("ready")
                    for pod in pods
                )
            )

        await_condition("all pods to be updated and ready", is_settled)

    def tidemark(self, line: str, pod: int = 0) -> str:
        return self.sh(f"kubectl exec tidemark-{pod} -c tidemark -- tidemark {line}")

    def voters(self) -> int:
        nodes = json.loads(self.tidemark("quorum --format json"))["nodes"]
        return sum(node["role"] != "observer" for node in nodes)

    def log(self, pod: int, container: str = "tidemark") -> str:
        return self.sh(f"kubectl logs tidemark-{pod} -c {container} || :")

    def lose_volume(self, pod: int) -> None:
        self.sh(section("A lost volume")[0].replace("tidemark-1", f"tidemark-{pod}"))

    def start_load(self) -> Load:
        load = Load(self.client)
        self.addCleanup(load.stop)
        return load

    def install_under_load(self, options: str = "") -> Load:
        self.upgrade(options)
        self.tidemark("topic create orders --partitions 6")
        return self.start_load()
