"""An application that writes with acks=all, and checks that what was acknowledged is still there.

As a script, for a client in another network namespace: load.py CONFIG_JSON TOPIC writes a record, reads
it back, and prints the brokers' addresses.
"""

import json
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

PARTITIONS = 6
TIMEOUT_S = 240

Config = dict[str, object]


def read(config: Config, topic: str) -> dict[int, list[bytes]]:
    """All values, by partition."""
    consumer = Consumer(
        {
            **config,
            "group.id": "shop",
            "enable.partition.eof": True,
            "enable.auto.commit": False,
        }
    )
    consumer.assign([TopicPartition(topic, one, 0) for one in range(PARTITIONS)])
    values: dict[int, list[bytes]] = {one: [] for one in range(PARTITIONS)}
    ended, deadline = set(), time.monotonic() + TIMEOUT_S
    while len(ended) < PARTITIONS:
        assert time.monotonic() < deadline, f"only partitions {ended} were read"
        for message in consumer.consume(1000, 0.5):
            if not message.error():
                values[message.partition()].append(message.value())
            elif message.error().code() == KafkaError._PARTITION_EOF:
                ended.add(message.partition())
    consumer.close()
    return values


class Load:
    """Writes five records a second to each partition of a topic."""

    def __init__(self, config: Config, topic: str = "orders") -> None:
        self.config = {"log_level": 0, **config}
        self.topic = topic
        self.acknowledged: list[tuple[int, int]] = []
        self.failures: list[KafkaError] = []
        self.longest_s = 0.0
        self.stopped = threading.Event()
        self.producer = Producer(
            {**self.config, "enable.idempotence": True, "message.timeout.ms": 900_000}
        )
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()
        self.await_progress()
        self.take_longest_wait_s()

    def write(self) -> None:
        while not self.stopped.is_set():
            for partition in range(PARTITIONS):
                self.producer.produce(
                    self.topic,
                    str(time.monotonic_ns()),
                    partition=partition,
                    on_delivery=self.on_delivery,
                )
            next_s = time.monotonic() + 0.2
            while (left_s := next_s - time.monotonic()) > 0:
                self.producer.poll(left_s)

    def on_delivery(self, error: KafkaError | None, message: Message) -> None:
        if error:
            self.failures.append(error)
        else:
            self.acknowledged.append((message.partition(), int(message.value())))
            self.longest_s = max(self.longest_s, message.latency())

    def await_progress(self) -> None:
        """Waits until every partition has acknowledged a record that was sent after this call."""
        start_ns, deadline = time.monotonic_ns(), time.monotonic() + TIMEOUT_S
        while (
            len({one for one, sent in self.acknowledged if sent > start_ns})
            < PARTITIONS
        ):
            assert time.monotonic() < deadline, f"writes are stuck: {self.failures[:3]}"
            time.sleep(0.2)

    def take_longest_wait_s(self) -> float:
        longest, self.longest_s = self.longest_s, 0.0
        return longest

    def stop(self) -> None:
        self.stopped.set()
        self.thread.join()

    def finish(self) -> None:
        self.await_progress()
        self.stop()
        assert self.producer.flush(TIMEOUT_S) == 0, (
            "some records were never acknowledged"
        )
        assert not self.failures, self.failures[:3]

    def verify(self, config: Config | None = None) -> None:
        """Every acknowledged record is there, once and in order."""
        for partition, values in read(config or self.config, self.topic).items():
            expected = [sent for one, sent in self.acknowledged if one == partition]
            found = [int(value) for value in values if value.isdigit()]
            assert found == expected, (
                f"partition {partition} has {len(found)} records of {len(expected)}"
            )


def write_and_read(config: Config, topic: str) -> list[str]:
    producer, value = Producer(config), f"outside {time.monotonic_ns()}".encode()
    for partition in range(PARTITIONS):
        producer.produce(topic, value, partition=partition)
    assert producer.flush(60) == 0
    assert all(value in values for values in read(config, topic).values())
    return sorted(
        f"{one.host}:{one.port}"
        for one in producer.list_topics(topic, 60).brokers.values()
    )


if __name__ == "__main__":
    print(*write_and_read(json.loads(sys.argv[1]), sys.argv[2]))
