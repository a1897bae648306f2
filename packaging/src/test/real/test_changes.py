"""Changes to a release that cannot work as they are, and other ways to install one."""

import re

import yaml
from manual import await_condition
from real.release import CHART, PODS, ReleaseTest, section


class ChangesTest(ReleaseTest):
    def test_a_change_is_refused_with_steps_that_work(self) -> None:
        load = self.install_under_load()

        self.assertIn(
            "'7d' for log.retention.hours",
            self.upgrade(
                '--set-json \'config={"log.retention.hours":"7d"}\'', fails=True
            ),
        )
        self.assertIn(
            "is a controller",
            self.upgrade(
                "--set controllers=1,clusterId=q1Sh-9_ISia_zwGINzRvyQ", fails=True
            ),
        )
        self.assertIn(
            "--allow-data-loss",
            self.upgrade(
                '--set-json \'apply.file={"topics":{"orders":{"configs":{"retention.ms":1000}}}}\'',
                fails=True,
            ),
        )
        self.assertIn(
            "tidemark-2 is a voter", self.upgrade("--set replicas=2", fails=True)
        )
        self.assertIn(
            "would ignore min.insync.replica,",
            self.upgrade(r"--set 'config.min\.insync\.replica=2'", fails=True),
        )
        self.assertIn(
            "correct clusterDomain",
            self.upgrade("--set clusterDomain=cluster.locl", fails=True),
        )
        self.step("refuse six changes", load)

        self.keep_a_typo_in_one_pod()
        self.step("a typo without the hooks", load)

        self.set(storage={"size": "11Gi"}, config={"log.segment.bytes": 83886080})
        uids = f"kubectl get pods {PODS} -o 'jsonpath={{.items[*].metadata.uid}}'"
        before = self.sh(uids)
        self.sh("\n".join(re.findall(r"(?m)^kubectl .*", self.upgrade(fails=True))))
        self.upgrade()
        claim = self.get("pvc data-tidemark-2")
        self.assertEqual(claim["spec"]["resources"]["requests"]["storage"], "11Gi")
        self.assertEqual(self.sh(uids), before, "the pods keep running")
        self.step("larger volumes", load)

        scale = section("Scaling")[0]
        self.sh(scale)
        self.await_settled()
        self.tidemark("topic moves --wait")
        self.assertIn("orders-", self.tidemark("log-dirs --broker 3"))
        self.sh(scale.replace("replicas=4", "replicas=3"))
        self.await_settled()
        self.step("scale up and down", load)

        load.finish()
        self.use_tls()
        self.sh(re.search("Run '(kubectl .*?)'", self.upgrade(fails=True))[1])
        self.upgrade()
        load.verify(self.client)
        self.step("turn on TLS")

        self.assertIn(
            "set tls.subject to CN=tidemark",
            self.upgrade("--set tls.subject=CN=kafka", fails=True),
        )

    def keep_a_typo_in_one_pod(self) -> None:
        self.sh(
            f'helm upgrade tidemark {CHART} -f values.yaml --no-hooks --set-json \'config={{"log.retention.hours":"7d"}}\''
        )
        await_condition("the last pod to fail", lambda: "'7d'" in self.log(2))
        self.sh("kubectl delete pod tidemark-0")
        await_condition("the first pod to start", lambda: "is ready" in self.log(0))
        self.sh("helm rollback tidemark 1")
        self.await_settled()

    def test_a_stuck_update_is_rolled_back_as_the_hook_advises(self) -> None:
        self.set(hooks={"syncTimeoutSeconds": 1})
        load = self.install_under_load()
        cores = int(self.get("node node")["status"]["allocatable"]["cpu"])
        self.sh(
            f"helm upgrade tidemark {CHART} -f values.yaml --set resources.requests.cpu={cores * 500}m"
        )
        await_condition(
            "a pod that does not fit",
            lambda: (
                "Unschedulable" in self.sh("kubectl get pod tidemark-1 -o json || :")
            ),
        )

        self.sh("helm rollback tidemark 1", fails=True)
        self.assertIn(
            "--no-hooks to a rollback", self.sh("kubectl logs job/tidemark-retire")
        )
        self.sh("helm rollback tidemark 1 --no-hooks")

        self.await_settled()
        load.finish()
        load.verify()

    def test_a_trial_needs_one_flag_and_can_grow(self) -> None:
        self.assertIn("Hello, tide\n", self.sh(section("A trial")[0]))
        self.assertIn(
            "Hello",
            self.tidemark(
                "consume greetings --group g --from-beginning --max-messages 1"
            ),
        )
        self.tidemark("topic create orders --partitions 6")
        load = self.start_load()

        self.upgrade()

        await_condition("three voters", lambda: self.voters() == 3)
        load.finish()
        load.verify()

    def test_it_works_when_it_is_only_rendered_and_applied(self) -> None:
        self.set(
            apply={
                "file": {
                    "topics": {
                        "orders": {
                            "partitions": 6,
                            "configs": {"retention.ms": 604800000},
                        }
                    }
                }
            },
            external={
                "type": "LoadBalancer",
                "host": "kafka-{id}.example",
                "allowPlaintext": True,
            },
        )
        self.sync()
        self.await_settled()
        self.assertIn("retention.ms: 604800000", self.tidemark("export"))
        self.assertIn(
            "kafka-2.example:9092",
            self.tidemark("broker list -b localhost:9095 || :") + self.log(2),
        )
        load = self.start_load()

        self.set(config={"log.retention.hours": "7d"})
        with self.assertRaisesRegex(AssertionError, "'7d'"):
            self.sync()
        self.set(config=None)
        self.sync()

        load.finish()
        load.verify()

    def sync(self) -> None:
        """As Argo CD: the hooks before an upgrade, the other objects, and the hooks after it, also the first time."""
        phases: dict[tuple[int, int], list[object]] = {}
        for one in yaml.safe_load_all(
            self.sh(f"helm template tidemark {CHART} -f values.yaml")
        ):
            notes = one["metadata"].get("annotations") or {}
            events = notes.get("helm.sh/hook", "")
            phase = -1 if "pre-" in events else 1 if events else 0
            phases.setdefault(
                (phase, int(notes.get("helm.sh/hook-weight", 0))), []
            ).append(one)
        for (phase, _), objects in sorted(phases.items()):
            (self.work / "phase.yaml").write_text(yaml.safe_dump_all(objects))
            if not phase:
                self.sh("kubectl apply -f phase.yaml")
                continue
            self.sh("kubectl replace --force -f phase.yaml")
            await_condition(
                "a hook", lambda: self.get("-f phase.yaml")["status"].get("conditions")
            )
            assert not self.get("-f phase.yaml")["status"].get("failed"), self.sh(
                f"kubectl logs job/{objects[0]['metadata']['name']}"
            )
