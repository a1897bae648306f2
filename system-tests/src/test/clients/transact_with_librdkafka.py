"""Runs a transaction for each input line, "commit VALUE" or "abort VALUE".

Usage: transact_with_librdkafka.py SERVERS PARTITION TOPIC...
"""

import sys

from confluent_kafka import Producer
from copy_with_librdkafka import TIMEOUT_S, retried


def main() -> None:
    servers, partition, *topics = sys.argv[1:]
    producer = Producer(
        {
            "bootstrap.servers": servers,
            "transactional.id": "librdkafka",
            "transaction.timeout.ms": 180_000,
            "socket.timeout.ms": 5000,
            "reconnect.backoff.max.ms": 500,
        }
    )
    retried(lambda: producer.init_transactions(TIMEOUT_S))
    for line in sys.stdin:
        outcome, value = line.split()
        producer.begin_transaction()
        for topic in topics:
            producer.produce(topic, value, partition=int(partition))
        producer.flush()  # an abort would drop records that are not sent yet
        if outcome == "commit":
            retried(lambda: producer.commit_transaction(TIMEOUT_S))
        else:
            retried(lambda: producer.abort_transaction(TIMEOUT_S))
        print("done", flush=True)


if __name__ == "__main__":
    main()
