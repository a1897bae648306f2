"""The client matrix's application for kafka-python. Application.java has the protocol."""

import logging
import sys
from threading import Thread

from kafka import KafkaConsumer, KafkaProducer, __version__
from kafka.errors import KafkaError
from lines import report, requested_writes


def produce(servers: str, topic: str) -> None:
    producer = KafkaProducer(bootstrap_servers=servers)
    for partition, key in requested_writes():
        try:
            sent = producer.send(topic, key.encode(), key.encode(), partition=partition)
            sent.add_callback(lambda key, _: report("acked", key), key)
            sent.add_errback(print, key, file=sys.stderr)
        except KafkaError as error:
            print(key, error, file=sys.stderr)


def consume(servers: str, topics: list[str]) -> None:
    for record in KafkaConsumer(
        *topics,
        bootstrap_servers=servers,
        group_id=topics[0],
        auto_offset_reset="earliest",
    ):
        key = record.key.decode()
        report("read", record.topic, record.partition, record.offset, key)


def main() -> None:
    servers, *topics = sys.argv[1:]
    logging.basicConfig(format="%(asctime)s %(message)s")
    report("version", __version__)
    Thread(target=produce, args=[servers, topics[0]], daemon=True).start()
    consume(servers, topics)


if __name__ == "__main__":
    main()
