"""Three nodes with the comparison of replicas on and off, and Apache Kafka.

cpu: broker CPU per record; the clusters take turns. The comparison runs every second
instead of every minute, so that each round pays for what it writes.
size: a follower is killed, misses some records and is started again. The time runs
from the start of its process until the ISR is full.
partitions: the same with 20,000 partitions and the default interval, without Kafka.
Those that one of the other nodes leads get a record while it is down.
"""

import argparse
import os
import signal
import statistics
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, closing

from partitions import fill, write_selected
from rig import Cluster, Generator, compile_generator, exit_on_sigterm, wait_for
from workloads import BATCHED, UNBATCHED, Workloads

# Longer than a comparison interval and a checkpoint interval together.
SETTLE_S = 8
RETAINED_AND_MISSED_MB = ((100, 10), (1000, 10), (100, 1000))


def tidemark(label: str, port_offset: int, interval_ms: int) -> Cluster:
    cluster = Cluster(label, 3)
    environment = cluster.environment
    environment["TIDEMARK_PORT"] = str(int(environment["TIDEMARK_PORT"]) + port_offset)
    environment["TIDEMARK_EXTRA_CONFIG"] += (
        f"\ntidemark.replica.compare.interval.ms={interval_ms}"
    )
    return cluster


def row(title: str, columns: list[list[float]], unit: str) -> None:
    """Columns are on, off and perhaps Kafka; the ratio is that of the first two."""
    medians = [statistics.median(one) for one in columns]
    cells = [
        f"{median:.2f} {unit} ({min(one):.2f} to {max(one):.2f})"
        for median, one in zip(medians, columns)
    ] + [""] * (3 - len(columns))
    print(
        f"| {title} | {' | '.join(cells)} | {medians[0] / medians[1]:.2f} |", flush=True
    )


def background_percent(result: dict) -> float:
    """Digests are computed there, and a share varies less than the total does."""
    threads: dict[str, float] = result["threads"]
    seconds = sum(s for name, s in threads.items() if name.startswith("background"))
    return 100 * seconds / float(result["cpu_s"])


def cpu(work: Workloads, clusters: list[Cluster], turns: int) -> None:
    for load, warm_up_s in ((UNBATCHED, 30), (BATCHED, 6)):
        results = work.throughput(clusters, load, warm_up_s, turns)
        row(f"CPU per record, {load.name}", [one["cpus"] for one in results], "µs")
        on, off = (background_percent(one) for one in results[:2])
        print(f"| Of it in background threads | {on:.1f} % | {off:.1f} % | | |")


def await_isr(
    admin: Generator, broker: str, prefix: str, size: int, count: int
) -> None:
    wait_for(
        f"{size} in-sync replicas of {prefix}",
        lambda: admin("in-sync", broker, prefix, size)["count"] == count,
        90,
        0.25 if count > 1 else 0.02,
    )


def rejoin(
    admin: Generator,
    cluster: Cluster,
    victim: int,
    prefix: str,
    count: int,
    while_down: Callable[[str], object],
) -> float:
    survivor = cluster.brokers[victim % 3]
    os.sync()
    time.sleep(SETTLE_S)
    cluster.read_pids()
    os.kill(cluster.pids[victim], signal.SIGKILL)
    await_isr(admin, survivor, prefix, 2, count)
    while_down(survivor)
    start = time.monotonic()
    cluster.control("start-node", victim)
    await_isr(admin, survivor, prefix, 3, count)
    return time.monotonic() - start


def follower_of(admin: Generator, cluster: Cluster, leader: str) -> int:
    """A node that neither leads nor is the active controller."""
    controller = admin("controller", leader)["id"]
    return next(
        node
        for node in cluster.pids
        if node != controller and cluster.brokers[node - 1] != leader
    )


def rejoin_one(work: Workloads, cluster: Cluster, retained: int, missed: int) -> float:
    leader, topic = work.topic(cluster, 1)

    def write(megabytes: int) -> None:
        work.writer("produce", leader, topic, 16, 1000, "none", 5, 40, megabytes * 1000)

    write(retained)
    victim = follower_of(work.neighbour, cluster, leader)
    seconds = rejoin(work.neighbour, cluster, victim, topic, 1, lambda _: write(missed))
    work.neighbour("delete", leader, topic)
    work.await_deletion(cluster, topic)
    return seconds


def size(work: Workloads, clusters: list[Cluster], turns: int) -> None:
    for retained, missed in RETAINED_AND_MISSED_MB:
        times = [
            [rejoin_one(work, one, retained, missed) for _ in range(turns)]
            for one in clusters
        ]
        row(f"Rejoin, {retained:,} MB retained, {missed:,} MB missed", times, "s")


def many(admin: Generator, cluster: Cluster, count: int, turns: int) -> list[float]:
    def write(broker: str) -> None:
        admin("select", broker, "many-", leader)
        write_selected(admin, broker, 40)

    with cluster.running(admin):
        fill(cluster, admin, count)
        leader = admin("controller", cluster.brokers[0])["id"]
        victim = follower_of(admin, cluster, cluster.brokers[leader - 1])
        return [
            rejoin(admin, cluster, victim, "many-", count, write) for _ in range(turns)
        ]


def main() -> int:
    parser = argparse.ArgumentParser(prog="rejoin.sh", description=__doc__)
    parser.add_argument("--only", choices=("cpu", "size", "partitions"))
    parser.add_argument("--turns", type=int, default=3)
    parser.add_argument("--partitions", type=int, default=20_000)
    options = parser.parse_args()
    if options.turns < 1 or options.partitions < 3:
        parser.error("--turns must be at least 1, and --partitions at least 3")
    exit_on_sigterm()
    off = tidemark("off", 20, 0)
    class_path = compile_generator()
    print("| | On | Off | Kafka | On / off |\n|---|--:|--:|--:|--:|")
    with closing(Generator(class_path)) as admin:
        if options.only != "partitions":
            with ExitStack() as stack:
                writer = stack.enter_context(closing(Generator(class_path)))
                clusters = [tidemark("on", 10, 1000), off, Cluster("kafka", 3)]
                for cluster in clusters:
                    stack.enter_context(cluster.running(admin))
                for name, part in (("cpu", cpu), ("size", size)):
                    if options.only in (None, name):
                        part(Workloads(writer, admin, 1), clusters, options.turns)
        if options.only in (None, "partitions"):
            count = options.partitions
            clusters = [tidemark("on", 10, 60_000), off]
            times = [many(admin, one, count, options.turns) for one in clusters]
            row(f"Rejoin, {count:,} partitions", times, "s")
    return 0


if __name__ == "__main__":
    sys.exit(main())
