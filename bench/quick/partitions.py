"""Times failover and restart with 20,000 partitions of three replicas on three nodes.

Every partition has a record. One node is killed with SIGKILL. Failover ends when each
partition that it led has acknowledged a new record; restart runs from the start of its
process until every ISR is full. Exit 1 if a target is missed.
"""

import argparse
import os
import signal
import sys
import time
from collections.abc import Callable
from contextlib import closing

from rig import (
    BenchError,
    Cluster,
    Generator,
    compile_generator,
    exit_on_sigterm,
    log,
    wait_for,
)

TOPIC_PARTITIONS = 2000
FAILOVER_TARGET_S = 3
RESTART_TARGET_S = 10


def timed(title: str, step: Callable[[], None], target_s: float | None = None) -> bool:
    """Prints a row as soon as it is known; returns whether it meets its target."""
    start = time.monotonic()
    step()
    seconds = time.monotonic() - start
    met = target_s is None or seconds <= target_s
    target = f"{target_s} s{'' if met else ', **missed**'}" if target_s else ""
    print(f"| {title} | {seconds:.1f} s | {target} |", flush=True)
    return met


def write_selected(load: Generator, broker: str, timeout_s: float) -> None:
    wait_for(
        "a record in each partition",
        lambda: load("write-selected", broker)["count"] == 0,
        timeout_s,
    )


def fill(cluster: Cluster, load: Generator, partitions: int) -> None:
    broker = cluster.brokers[0]

    def fill_topic(topic: str, count: int) -> None:
        load("create", broker, topic, count, 3)
        wait_for(topic, lambda: load("select", broker, topic, -1)["count"] == count, 20)
        write_selected(load, broker, 40)

    for first in range(0, partitions, TOPIC_PARTITIONS):
        fill_topic(f"many-{first:09}", min(TOPIC_PARTITIONS, partitions - first))


def measure(cluster: Cluster, load: Generator, partitions: int) -> bool:
    def await_full_isr(broker: str, timeout_s: float) -> None:
        wait_for(
            "a full ISR on every partition",
            lambda: load("in-sync", broker, "many-", 3)["count"] == partitions,
            timeout_s,
            0.25,
        )

    print(f"| {partitions:,} partitions, 3 replicas | Time | Target |\n|---|--:|--:|")
    timed(
        f"Create and write a record to each, {TOPIC_PARTITIONS:,} at a time",
        lambda: fill(cluster, load, partitions),
    )
    os.sync()
    time.sleep(min(5, partitions / 1000))  # lets the compilers and checkpoints finish
    await_full_isr(cluster.brokers[0], 20)

    controller = load("controller", cluster.brokers[0])["id"]
    victim = next(node for node in cluster.pids if node != controller)
    survivor = cluster.brokers[controller - 1]
    led = load("select", survivor, "many-", victim)["count"]
    if led == 0:
        raise BenchError(f"node {victim} leads no partition")

    def fail_over() -> None:
        os.kill(cluster.pids[victim], signal.SIGKILL)
        write_selected(load, survivor, 30)

    def restart() -> None:
        cluster.control("start-node", victim)
        await_full_isr(survivor, 45)

    title = f"Failover of {led:,} leaders after `kill -9`"
    met = timed(title, fail_over, FAILOVER_TARGET_S)
    wait_for(
        f"node {victim} to leave every ISR",
        lambda: load("in-sync", survivor, "many-", 2)["count"] == partitions,
        20,
    )
    return timed("Restart, until every ISR is full", restart, RESTART_TARGET_S) and met


def main() -> int:
    parser = argparse.ArgumentParser(prog="partitions.sh", description=__doc__)
    parser.add_argument("--partitions", type=int, default=20_000)
    options = parser.parse_args()
    if options.partitions < 3:
        parser.error("--partitions must be at least 3")
    exit_on_sigterm()
    try:
        with (
            closing(Generator(compile_generator())) as load,
            Cluster("tidemark", 3).running(load) as cluster,
        ):
            return int(not measure(cluster, load, options.partitions))
    except BenchError as e:
        log(f"failed: {e}")
        return 1


if __name__ == "__main__":
    sys.exit(main())
