"""Measures latency and CPU beside Kafka; `bench/compare.sh --quick` runs it.

Each result is appended to the output file at once, and a later result replaces an earlier
one. So a part can be repeated with the same -o and --only.
"""

import argparse
import json
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from pathlib import Path

import report
from rig import (
    HOME,
    BenchError,
    Cluster,
    Generator,
    compile_generator,
    exit_on_sigterm,
    log,
)
from workloads import BATCHED, BATCHED_8, GZIP, UNBATCHED, UNBATCHED_8, Load, Workloads

PARTS = ("kafka-3", "tidemark-3", "shards", "kafka-1", "tidemark-1")

# Past this, warm-ups are cut short and failed steps are not repeated.
HURRY_AFTER_S = 12.5 * 60


class Comparison:
    def __init__(self, work: Workloads, out: Path) -> None:
        self.work = work
        self.out = out
        self.start = time.monotonic()

    def has_time(self) -> bool:
        return time.monotonic() - self.start < HURRY_AFTER_S

    def step(
        self, clusters: list[Cluster], name: str, measure: Callable[[], list[dict]]
    ) -> None:
        """Records a result or an error for each cluster."""
        for attempt in range(2):
            try:
                results = measure()
                break
            except (BenchError, OSError) as e:
                log(f"{name} failed: {e}")
                results = [{"error": str(e)}] * len(clusters)
                self.work.writer.restart()  # its other connections may still be writing
                if attempt == 0 and not self.has_time():
                    break
        with self.out.open("a") as file:
            for cluster, result in zip(clusters, results):
                head = {
                    "label": cluster.label,
                    "nodes": cluster.nodes,
                    "workload": name,
                }
                line = json.dumps(head | {"scale": self.work.scale} | result)
                print(line, file=file)
                log(line)

    def throughput(
        self, clusters: list[Cluster], load: Load, max_warm_up_s: float, rounds: int
    ) -> None:
        self.step(
            clusters,
            load.name,
            lambda: self.work.throughput(
                clusters, load, max_warm_up_s if self.has_time() else 0, rounds
            ),
        )

    def three_nodes(self, system: str) -> None:
        with Cluster(system, 3).running(self.work.neighbour) as cluster:
            self.throughput([cluster], UNBATCHED, 150, 3)
            self.throughput([cluster], BATCHED, 70, 3)
            self.step([cluster], "steady", lambda: [self.work.steady(cluster, 500, 45)])

    def one_node(self, system: str) -> None:
        with Cluster(system, 1).running(self.work.neighbour) as cluster:
            one = [cluster]
            history = self.work.write_history(cluster)
            self.throughput(one, UNBATCHED, 15, 1)  # warms the small writer's path
            if system == "kafka":
                self.throughput(one, GZIP, 40, 3)
            self.step(one, "alone", lambda: [self.work.steady(cluster, 200, 5)])
            self.step(one, "cold", lambda: [self.work.cold_readers(cluster, history)])
            self.step(one, "churn", lambda: [self.work.churn(cluster)])

    def shards(self) -> None:
        """The nodes take turns, so that a change of the machine's speed hits all alike."""
        with ExitStack() as stack:
            one, two, four = (
                stack.enter_context(
                    Cluster("tidemark", 1, n).running(self.work.neighbour)
                )
                for n in (1, 2, 4)
            )
            self.throughput([one, two, four], UNBATCHED_8, 15, 3)
            self.throughput([one, two, four], GZIP, 7, 3)
            self.throughput([one, four], BATCHED_8, 8, 3)

    def run(self, part: str) -> None:
        log(f"{part} begins after {time.monotonic() - self.start:.0f} s")
        system, _, nodes = part.partition("-")
        try:
            if part == "shards":
                self.shards()
            elif nodes == "3":
                self.three_nodes(system)
            else:
                self.one_node(system)
        except (BenchError, OSError) as e:
            log(f"{part} failed: {e}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="compare.sh --quick", description=__doc__)
    default = HOME / time.strftime("quick-%Y%m%d-%H%M%S.jsonl")
    parser.add_argument("-o", "--out", type=Path, default=default, help="JSON lines")
    parser.add_argument("--svg", type=Path, help="the plot (default: beside the lines)")
    parser.add_argument("--only", default=",".join(PARTS), help="of %(default)s")
    parser.add_argument("--scale", type=float, default=1, help="0.05 tests the script")
    parser.add_argument("--report", action="store_true", help="only report on -o")
    options = parser.parse_args()
    parts = options.only.split(",")
    if not set(parts) <= set(PARTS) or options.scale <= 0:
        parser.error(f"--only takes some of {','.join(PARTS)}; --scale must be above 0")
    if options.report and not options.out.is_file():
        parser.error("--report needs -o with the lines of an earlier run")
    if not options.report:
        exit_on_sigterm()
        options.out.parent.mkdir(parents=True, exist_ok=True)
        options.out.touch()
        try:
            Cluster("tidemark", 1).control("resolve")
            class_path = compile_generator()
        except (BenchError, subprocess.CalledProcessError) as e:
            parser.exit(2, f"{e}\n")
        with (
            closing(Generator(class_path)) as writer,
            closing(Generator(class_path, niceness=10)) as neighbour,
        ):
            comparison = Comparison(
                Workloads(writer, neighbour, options.scale), options.out
            )
            for part in parts:
                comparison.run(part)
        log(f"done after {time.monotonic() - comparison.start:.0f} s: {options.out}")
    return report.write(options.out, options.svg or options.out.with_suffix(".svg"))


if __name__ == "__main__":
    sys.exit(main())
