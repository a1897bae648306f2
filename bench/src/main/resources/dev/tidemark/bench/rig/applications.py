"""Default librdkafka producers and group consumers, which print a line for each event.

Arguments: the bootstrap servers, a topic, the seconds between two records, and group ids.
There is a producer for each group. A line of input names a further topic, to which each
producer then sends one record. The end of the input flushes them.
"""

import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, Message, Producer

servers, topic, pause, *groups = sys.argv[1:]
config = {"bootstrap.servers": servers, "log_level": 0}
stopping = threading.Event()


def report(event: str, index: int) -> None:
    sys.stdout.write(f"{event} {index} {int(time.time() * 1000)}\n")
    sys.stdout.flush()


def produce(producer: Producer, index: int) -> None:
    def on_delivery(error: KafkaError | None, _: Message) -> None:
        report("failed" if error else "acknowledged", index)

    while not stopping.is_set():
        producer.produce(topic, b"record", on_delivery=on_delivery)
        due = time.monotonic() + float(pause)
        while (left := due - time.monotonic()) > 0:
            producer.poll(left)
    producer.flush(60)


def consume(group: str, index: int) -> None:
    consumer = Consumer({**config, "group.id": group})
    consumer.subscribe([topic])
    while not stopping.is_set():
        message = consumer.poll(0.5)
        if message is not None and message.error() is None:
            report("consumed", index)
    consumer.close()


producers = [Producer(config) for _ in groups]
threads = [
    threading.Thread(target=produce, args=(one, i)) for i, one in enumerate(producers)
]
threads += [
    threading.Thread(target=consume, args=(one, i)) for i, one in enumerate(groups)
]
for thread in threads:
    thread.start()
for line in sys.stdin:
    for one in producers:
        one.produce(line.strip(), b"record")
stopping.set()
for thread in threads:
    thread.join()
