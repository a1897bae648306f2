"""What the quick comparison measures on a running cluster."""

import itertools
import os
import statistics
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass

from rig import BenchError, Cluster, Generator, log, wait_for

# A rate is level when two rounds in a row beat no earlier one by more than this factor,
LEVEL_GAIN = 1.05
# and the JIT compilers took no more than this share of the brokers' CPU in the last.
LEVEL_JIT_SHARE = 0.05


@dataclass(frozen=True)
class Load:
    """An unthrottled load. A round ends after `seconds` or `max_records`."""

    name: str
    partitions: int
    batch_records: int
    value_bytes: int
    codec: str
    in_flight: int
    seconds: float
    max_records: int = 10**12


BATCHED = Load("batched", 6, 126, 1024, "none", 5, 4, 500_000)
UNBATCHED = Load("unbatched", 1, 1, 100, "none", 5, 3)
# Eight partitions spread evenly over 1, 2 and 4 shards.
GZIP = Load("gzip", 8, 126, 1024, "gzip", 5, 2)
BATCHED_8 = Load("batched-8", 8, 126, 1024, "none", 5, 2, 1_000_000)
UNBATCHED_8 = Load("unbatched-8", 8, 1, 100, "none", 5, 1.5)


def is_level(rounds: list[dict]) -> bool:
    rates = [one["records_per_s"] for one in rounds]
    return (
        len(rates) >= 3
        and max(rates[-2:]) <= LEVEL_GAIN * max(rates[:-2])
        and rounds[-1]["jit_share"] <= LEVEL_JIT_SHARE
    )


def summary(warm_up: list[dict], rounds: list[dict]) -> dict:
    keys = ("records_per_s", "cpu_us_per_record", "cpu_us_without_jit")
    keys += ("jit_share", "generator_cpu_share")
    threads = sum((one["threads"] for one in rounds), Counter())
    return {key: statistics.median(one[key] for one in rounds) for key in keys} | {
        "level": is_level(warm_up),
        "warm_up_rates": [round(one["records_per_s"]) for one in warm_up],
        "rates": [round(one["records_per_s"]) for one in rounds],
        "cpus": [round(one["cpu_us_per_record"], 3) for one in rounds],
        "cpu_s": round(sum(one["cpu_s"] for one in rounds), 2),
        "threads": {name: round(s, 2) for name, s in threads.most_common()},
    }


class Workloads:
    """`scale` multiplies durations and volumes; below 1 it only tests the script."""

    def __init__(self, writer: Generator, neighbour: Generator, scale: float) -> None:
        self.writer = writer
        self.neighbour = neighbour
        self.scale = scale
        self.numbers = itertools.count()

    def topic(self, cluster: Cluster, partitions: int) -> tuple[str, str]:
        """Creates a topic that takes writes; returns its leaders and its name."""
        name = f"bench-{next(self.numbers)}"  # the prefix that run.py's ACLs allow
        self.neighbour("create", cluster.brokers[0], name, partitions, cluster.nodes)
        leaders: list[str] = []

        def takes_writes() -> bool:
            leaders[:] = self.neighbour("leaders", cluster.brokers[0], name)["leaders"]
            if len(leaders) < partitions or not all(leaders):
                return False
            self.writer("produce", ",".join(leaders), name, 1, 100, "none", 1, 0, 1)
            return True

        wait_for(f"topic {name}", takes_writes, 20, 0.05)
        return ",".join(leaders), name

    def round(self, cluster: Cluster, load: Load) -> dict:
        leaders, topic = self.topic(cluster, load.partitions)
        shape = (load.batch_records, load.value_bytes, load.codec, load.in_flight)
        bounds = (
            max(0.3, load.seconds * self.scale),
            int(load.max_records * self.scale),
        )
        threads, cpu = cluster.thread_seconds(), cluster.cpu_seconds()
        generator_cpu = self.writer.cpu_seconds()
        result = self.writer("produce", leaders, topic, *shape, *bounds)
        cpu = max(0.01, cluster.cpu_seconds() - cpu)
        threads = cluster.thread_seconds() - threads
        generator_cpu = self.writer.cpu_seconds() - generator_cpu
        self.neighbour("delete", cluster.brokers[0], topic)
        if load.codec == "none" and load.batch_records > 1:
            self.await_deletion(cluster, topic)
        jit = sum(seconds for name, seconds in threads.items() if "Compiler" in name)
        return {
            "records_per_s": result["records"] / result["seconds"],
            "cpu_us_per_record": cpu / result["records"] * 1e6,
            "cpu_us_without_jit": (cpu - jit) / result["records"] * 1e6,
            "cpu_s": cpu,
            "jit_share": jit / cpu,
            "generator_cpu_share": generator_cpu / cpu,
            "threads": threads,
        }

    def await_deletion(self, cluster: Cluster, topic: str) -> None:
        """Freeing a gigabyte of page cache would count for the next round."""
        end = time.monotonic() + 4
        while time.monotonic() < end and any(cluster.folder.glob(f"data.*/{topic}-*")):
            time.sleep(0.1)
        time.sleep(0.3 * min(1, self.scale))

    def throughput(
        self, clusters: list[Cluster], load: Load, max_warm_up_s: float, rounds: int
    ) -> list[dict]:
        """Warms each cluster until its rate is level; then they take turns."""
        warm_ups = []
        for cluster in clusters:
            done = [self.round(cluster, load)]
            end = time.monotonic() + max_warm_up_s * self.scale
            while not is_level(done) and time.monotonic() < end:
                done.append(self.round(cluster, load))
            log(f"{cluster.label}, {load.name}: {len(done)} rounds of warm-up")
            warm_ups.append(done)
        count = rounds if self.scale >= 1 else 1
        turns = [[self.round(one, load) for one in clusters] for _ in range(count)]
        return [
            summary(warm_up, list(measured))
            for warm_up, measured in zip(warm_ups, zip(*turns))
        ]

    def latency(self, cluster: Cluster, rate: int, during: Callable[[], None]) -> dict:
        """A small writer's latency for as long as `during` runs."""
        leaders, topic = self.topic(cluster, 1)
        os.sync()  # writing out an earlier workload's pages is not part of this one
        self.writer("pace", leaders, topic, rate)
        time.sleep(3 * self.scale)
        self.writer("stop")
        self.writer("pace", leaders, topic, rate)
        try:
            during()
        finally:
            result = self.writer("stop")
        return result

    def steady(self, cluster: Cluster, rate: int, seconds: float) -> dict:
        return self.latency(cluster, rate, lambda: time.sleep(seconds * self.scale))

    def write_history(self, cluster: Cluster) -> tuple[str, str]:
        """1.5 GB in four partitions, for `cold_readers`."""
        leaders, topic = self.topic(cluster, 4)
        records = int(1_500_000 * self.scale)
        self.writer("produce", leaders, topic, 100, 1000, "none", 5, 30, records)
        return leaders, topic

    def cold_readers(self, cluster: Cluster, history: tuple[str, str]) -> dict:
        """Four readers of data that is evicted from the page cache before each pass."""
        leaders, topic = history
        read_bytes, seconds = 0, 0.0

        def read_for_a_while() -> None:
            nonlocal read_bytes, seconds
            while seconds < 12 * self.scale:
                for path in cluster.folder.glob(f"data.*/{topic}-*/*"):
                    with path.open("rb") as file:
                        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                start = time.monotonic()
                read_bytes += self.neighbour("read", leaders, topic)["count"]
                seconds += time.monotonic() - start

        os.sync()  # dirty pages cannot be evicted
        self.neighbour("read", leaders, topic)  # warms the fetch path
        from_disk = cluster.disk_read_bytes()
        result = self.latency(cluster, 200, read_for_a_while)
        from_disk = cluster.disk_read_bytes() - from_disk
        if from_disk < read_bytes / 2:
            raise BenchError(
                f"only {from_disk} of {read_bytes} bytes came from a disk; "
                "set BENCH_HOME to a directory on one"
            )
        return result | {"read_mb_per_s": read_bytes / seconds / 1e6}

    def churn(self, cluster: Cluster) -> dict:
        """Creates 2,000 partitions, and deletes them 10 s later."""

        def create_and_delete() -> None:
            name = f"wide-{next(self.numbers)}"
            partitions = max(1, int(2000 * self.scale))
            self.neighbour("create", cluster.brokers[0], name, partitions, 1)
            time.sleep(10 * self.scale)
            self.neighbour("delete", cluster.brokers[0], name)
            time.sleep(6 * self.scale)

        return self.latency(cluster, 200, create_and_delete)
