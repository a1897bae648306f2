"""Drives a broker with librdkafka and prints what it sees. The Java tests judge it.

Usage: with_librdkafka.py SERVERS TOPIC produce|consume|follow [KEY=VALUE ...]
Each line of standard input, with its line end, is one record.
"""

import sys

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, NewTopic

TIMEOUT_S = 60


def require_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def produce(config: dict[str, str], topic: str) -> None:
    """Creates the topic, writes standard input to it and lists all topics."""
    admin = AdminClient(config)
    admin.create_topics([NewTopic(topic, 1)])[topic].result()
    producer = Producer(config | {"enable.idempotence": True})
    for line in sys.stdin.buffer:
        producer.produce(topic, line, on_delivery=require_delivery)
    if producer.flush(TIMEOUT_S):
        sys.exit("some records were not acknowledged")
    print(*producer.list_topics(timeout=TIMEOUT_S).topics, sep="\n")


def consume(config: dict[str, str], topic: str) -> None:
    """Prints the topic as a member of the group of the same name, and commits."""
    consumer = Consumer(
        config
        | {
            "group.id": topic,
            "auto.offset.reset": "earliest",
            "enable.partition.eof": True,
            "fetch.wait.max.ms": 10,
            "check.crcs": True,
        }
    )
    consumer.subscribe([topic])
    while not (message := consumer.poll()).error():
        sys.stdout.buffer.write(message.value())
    if message.error().code() != KafkaError._PARTITION_EOF:
        raise KafkaException(message.error())
    consumer.close()


def follow(config: dict[str, str], topic: str) -> None:
    """Prints each record as a line as it arrives, until the topic falls silent."""
    consumer = Consumer(config | {"group.id": topic, "auto.offset.reset": "earliest"})
    consumer.assign([TopicPartition(topic, 0, 0)])
    while (message := consumer.poll(TIMEOUT_S)) is not None:
        if message.error():
            raise KafkaException(message.error())
        print(message.value().decode(), flush=True)


def main() -> None:
    servers, topic, action, *settings = sys.argv[1:]
    config = dict(setting.split("=", 1) for setting in settings)
    actions = {"produce": produce, "consume": consume, "follow": follow}
    actions[action](config | {"bootstrap.servers": servers}, topic)


if __name__ == "__main__":
    main()
