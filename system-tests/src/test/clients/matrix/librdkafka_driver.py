"""The client matrix's application for librdkafka. Application.java has the protocol."""

import sys
from functools import partial
from threading import Thread

from confluent_kafka import Consumer, KafkaError, Message, Producer, libversion
from lines import report, requested_writes


def report_delivery(key: str, error: KafkaError | None, _: Message) -> None:
    if error:
        print(key, error, file=sys.stderr)
    else:
        report("acked", key)


def serve_callbacks(producer: Producer) -> None:
    while True:
        producer.poll(1)


def produce(servers: str, topic: str) -> None:
    producer = Producer({"bootstrap.servers": servers})
    Thread(target=serve_callbacks, args=[producer], daemon=True).start()
    for partition, key in requested_writes():
        on_delivery = partial(report_delivery, key)
        producer.produce(topic, key, key, partition, on_delivery=on_delivery)


def consume(servers: str, topics: list[str]) -> None:
    consumer = Consumer(
        {
            "bootstrap.servers": servers,
            "group.id": topics[0],
            "auto.offset.reset": "earliest",
        }
    )
    consumer.subscribe(topics)
    while True:
        record = consumer.poll()
        if record.error():
            print(record.error(), file=sys.stderr)
        else:
            key = record.key().decode()
            report("read", record.topic(), record.partition(), record.offset(), key)


def main() -> None:
    servers, *topics = sys.argv[1:]
    report("version", libversion()[0])
    Thread(target=produce, args=[servers, topics[0]], daemon=True).start()
    consume(servers, topics)


if __name__ == "__main__":
    main()
