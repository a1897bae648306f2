"""Follows the runbooks in pods, with the commands that the manual and the nodes print."""

import re
import shlex

from confluent_kafka import Producer
from manual import await_condition
from real.load import Load
from real.release import CHART, ReleaseTest, section


class RepairsTest(ReleaseTest):
    def test_lost_volumes_and_then_a_lost_quorum(self) -> None:
        self.use_tls()
        self.set(
            clusterId="q1Sh-9_ISia_zwGINzRvyQ"
        )  # as releases from the chart 0.2 have
        load = self.install_under_load("--set bootstrap=true")
        self.set(bootstrap=False)
        self.upgrade()

        self.tidemark("topic create scratch --partitions 3 --replication-factor 1")
        self.lose_volume(2)
        await_condition("advice", lambda: "--disk-lost" in self.log(2))
        self.tidemark(re.search("'tidemark (broker unregister .*?)'", self.log(2))[1])
        self.await_settled()
        self.assertEqual(self.voters(), 3, "a ready pod has its vote")
        self.tidemark("topic delete scratch")
        self.step("lose a volume with a single replica", load)

        load.finish()
        self.sh("""
            kubectl delete pvc data-tidemark-1 data-tidemark-2 --wait=false
            kubectl delete pod tidemark-1 tidemark-2 --grace-period 1""")
        for block in section("A lost quorum"):
            self.sh(block)
        self.await_settled()
        await_condition("three voters", lambda: self.voters() == 3)
        load.verify()
        self.start_load().finish()
        self.step("lose the quorum")

    def test_full_volumes_serve_reads_until_retention_frees_them(self) -> None:
        self.set(
            storage={"size": "200Mi"},
            config={
                "log.retention.check.interval.ms": 3000,
                "log.segment.delete.delay.ms": 1000,
                "log.initial.task.delay.ms": 0,
            },
        )
        load = self.install_under_load()
        load.finish()
        self.tidemark("topic create events --partitions 3")
        failures: list[object] = []
        producer = Producer(
            self.client | {"message.timeout.ms": 15_000, "log_level": 0}
        )
        for _ in range(4_000):
            producer.produce(
                "events",
                b"x" * 50_000,
                on_delivery=lambda error, _: error and failures.append(error),
            )
        producer.flush(60)
        self.assertTrue(failures)

        self.assertIn("disk-full", self.tidemark("doctor || :"))
        self.assertGreater(
            int(self.tidemark("consume events --from-beginning -e | wc -l")), 1_000
        )
        self.sh(section("A full volume")[0])

        load.verify()
        self.start_load().finish()

    def test_a_link_moves_another_cluster_in(self) -> None:
        self.sh(
            f"helm install kafka {CHART} --set trial=true,fullnameOverride=kafka,resources.requests.cpu=200m --wait"
        )
        source = {"bootstrap.servers": f"kafka.{self.namespace}.svc.cluster.local:9092"}
        self.sh(
            "kubectl exec kafka-0 -c tidemark -- tidemark topic create orders --partitions 6"
        )
        load = Load(source)
        self.addCleanup(load.stop)
        for name in ("kafka", "kafka-admin"):
            (self.work / f"{name}.properties").write_text(
                "bootstrap.servers=kafka:9092\n"
            )
        self.use_tls()
        prepare, copy = section("Moving from Kafka")

        self.sh(prepare)
        self.sh(copy)
        load.finish()
        self.tidemark(
            shlex.join(
                [
                    "link",
                    "promote",
                    "kafka",
                    "--source-command-config",
                    "/etc/tidemark/links/kafka-admin.properties",
                ]
            )
        )

        load.verify(self.client)
        self.start_load().finish()
