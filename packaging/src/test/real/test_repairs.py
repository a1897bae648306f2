"""Follows the runbooks in pods, with the commands that the manual and the nodes print."""

import re
from contextlib import closing

import yaml
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from manual import await_condition
from real.load import Load
from real.neighbors import (
    KAFKA,
    S3_KEYS,
    S3_URL,
    bucket,
    kafka,
    kafka_client,
    kafka_properties,
)
from real.release import ReleaseTest, section

KAFKA_ADMIN = "/etc/tidemark/links/kafka-admin.properties"

# An application's topic and ACLs, and those that docs/run/migrate.md gives the link.
AT_KAFKA = """
topics:
  orders: { partitions: 6 }
acls:
  - { principal: "User:shop", topic: orders, operations: [read, write] }
  - { principal: "User:shop", group: shop, operations: [read] }
  - { principal: "User:link", topic: "*", operations: [read, describe-configs] }
  - { principal: "User:link", group: "*", operations: [describe] }
"""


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

    def test_a_link_moves_an_apache_kafka_in(self) -> None:
        self.enterContext(kafka(self.work / "kafka"))
        for name, user in (("kafka", "link"), ("kafka-admin", "admin")):
            (self.work / f"{name}.properties").write_text(kafka_properties(user))
        self.use_tls()
        prepare, copy = section("Moving from Kafka")
        self.sh(prepare)
        self.sh(f"""
            kubectl exec -i tidemark-0 -c tidemark -- tidemark apply - --command-config {KAFKA_ADMIN} -b {KAFKA} <<< '{AT_KAFKA}'""")
        load = Load(kafka_client("shop"))
        self.addCleanup(load.stop)
        position = TopicPartition("orders", 0, 1)
        with closing(Consumer(kafka_client("shop") | {"group.id": "shop"})) as group:
            group.commit(offsets=[position], asynchronous=False)

        self.sh(copy)
        load.finish()
        self.tidemark(f"link promote kafka --source-command-config {KAFKA_ADMIN}")

        load.verify(self.client)
        with closing(Consumer(self.client | {"group.id": "shop"})) as group:
            self.assertEqual(group.committed([position], 60)[0].offset, 1)
        errors: list[KafkaError] = []
        late = Producer(kafka_client("shop"))
        late.produce("orders", b"late", on_delivery=lambda one, _: errors.append(one))
        late.flush(60)
        self.assertEqual(errors, [KafkaError.TOPIC_AUTHORIZATION_FAILED])
        self.start_load().finish()
        self.step("move from Kafka")

    def test_a_scheduled_backup_to_a_bucket_is_restored(self) -> None:
        self.enterContext(bucket(self.work / "bucket", "my-backups"))
        self.use_tls()
        for name, value in S3_KEYS.items():
            (self.work / name).write_text(value + "\n")
        self.sh(section("Backups")[0])
        backup = yaml.safe_load((self.work / "values.yaml").read_text())["backup"]
        backup["env"] += [
            {"name": "AWS_ENDPOINT_URL", "value": S3_URL},
            {"name": "AWS_EC2_METADATA_DISABLED", "value": "true"},
        ]
        self.set(backup=backup | {"schedule": "0 0 1 7 *"})
        load = self.install_under_load()
        load.finish()

        self.upgrade("--set 'backup.schedule=* * * * *'")
        await_condition(
            "a scheduled backup",
            lambda: (
                "lastSuccessfulTime" in self.get("cronjob tidemark-backup")["status"]
            ),
        )
        self.step("back up to a bucket")
        self.uninstall()

        restore = section("A restore")[0].replace("/backups/main", backup["to"])
        self.assertIn("Restored orders", self.sh(restore))
        load.verify()
        self.step("restore from it")
