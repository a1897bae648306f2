"""Copies a topic exactly once with librdkafka's transactions, until it is killed.

Usage: copy_with_librdkafka.py SERVERS SOURCE TARGET
"""

import sys
from collections.abc import Callable

from confluent_kafka import Consumer, KafkaException, Message, Producer, TopicPartition

TIMEOUT_S = 60


def retried(call: Callable[[], object]) -> None:
    while True:
        try:
            call()
            return
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


def copy(
    consumer: Consumer, producer: Producer, target: str, messages: list[Message]
) -> None:
    first: dict[int, TopicPartition] = {}
    after: dict[int, TopicPartition] = {}
    producer.begin_transaction()
    try:
        for message in messages:
            topic, index, offset = (
                message.topic(),
                message.partition(),
                message.offset(),
            )
            first.setdefault(index, TopicPartition(topic, index, offset))
            after[index] = TopicPartition(topic, index, offset + 1)
        for message in messages:
            producer.produce(target, message.value(), message.key())
        group = consumer.consumer_group_metadata()
        retried(
            lambda: producer.send_offsets_to_transaction(
                list(after.values()), group, TIMEOUT_S
            )
        )
        retried(lambda: producer.commit_transaction(TIMEOUT_S))
    except KafkaException as e:
        if not e.args[0].txn_requires_abort():
            raise
        retried(lambda: producer.abort_transaction(TIMEOUT_S))
        for position in first.values():
            consumer.seek(position)


def main() -> None:
    servers, source, target = sys.argv[1:]
    config = {"bootstrap.servers": servers, "reconnect.backoff.max.ms": 500}
    # librdkafka issue 5511: once the group's coordinator has left the metadata, the producer
    # looks for the new one only when one of its connections opens or closes.
    producer = Producer(
        config | {"transactional.id": target, "connections.max.idle.ms": 2000}
    )
    retried(lambda: producer.init_transactions(TIMEOUT_S))
    consumer = Consumer(
        config
        | {
            "group.id": target,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "isolation.level": "read_committed",
        }
    )
    consumer.subscribe([source])
    while True:
        messages = [m for m in consumer.consume(500, 0.1) if not m.error()]
        if messages:
            copy(consumer, producer, target, messages)


if __name__ == "__main__":
    main()
