"""Drives a broker with kafka-python and prints what it sees. OtherClientsIT judges it.

Usage: with_kafka_python.py SERVERS TOPIC produce|consume
Each line of standard input, with its line end, is one record.
"""

import sys

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import NewTopic


def produce(servers: str, topic: str) -> None:
    """Creates the topic, writes standard input to it and lists all topics."""
    admin = KafkaAdminClient(bootstrap_servers=servers)
    admin.create_topics([NewTopic(topic, 1, 1)])
    producer = KafkaProducer(bootstrap_servers=servers, enable_idempotence=True)
    for sent in [producer.send(topic, line) for line in sys.stdin.buffer]:
        sent.get()
    producer.close()
    print(*admin.list_topics(), sep="\n")
    admin.close()


def consume(servers: str, topic: str) -> None:
    """Prints the topic as a member of the group of the same name, and commits."""
    consumer = KafkaConsumer(
        topic, bootstrap_servers=servers, group_id=topic, auto_offset_reset="earliest"
    )
    for record in consumer:
        sys.stdout.buffer.write(record.value)
        if record.offset + 1 == consumer.highwater(TopicPartition(topic, 0)):
            break
    consumer.commit()
    consumer.close()


def main() -> None:
    servers, topic, action = sys.argv[1:]
    {"produce": produce, "consume": consume}[action](servers, topic)


if __name__ == "__main__":
    main()
