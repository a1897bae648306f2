"""Three plaintext clusters of three nodes take turns: an earlier build, this one, and
this one with an authorizer and 10,000 ACLs. Ratios are medians over the turns."""

import argparse
import os
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

from rig import BENCH, Cluster, Generator, compile_generator, exit_on_sigterm
from workloads import BATCHED, UNBATCHED, Load, Workloads

# Nodes log in at the controller listener only. Clients and followers are no super users.
AUTHORIZER = """
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:node
allow.everyone.if.no.acl.found=true
listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT
sasl.mechanism.controller.protocol=PLAIN
listener.name.controller.sasl.enabled.mechanisms=PLAIN
listener.name.controller.plain.sasl.jaas.config=\
org.apache.kafka.common.security.plain.PlainLoginModule required \
username="node" password="bench" user_node="bench";
"""


def variant(label: str, port_offset: int, **environment: str) -> Cluster:
    cluster = Cluster(label, 3)
    port = int(cluster.environment["TIDEMARK_PORT"]) + port_offset
    cluster.environment |= {"TIDEMARK_PORT": str(port)} | environment
    return cluster


def compare(what: str, results: list[dict], key: str) -> None:
    earlier, now, acls = (result[key] for result in results)

    def ratio(values: list[float], baseline: list[float]) -> str:
        ratios = sorted(value / base for value, base in zip(values, baseline))
        return f"{statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})"

    medians = (f"{statistics.median(one):,.1f}" for one in (earlier, now, acls))
    cells = (what, *medians, ratio(now, earlier), ratio(acls, now))
    print("|", " | ".join(cells), "|", flush=True)


def idle(clusters: list[Cluster], seconds: float) -> None:
    before = [cluster.cpu_seconds() for cluster in clusters]
    time.sleep(seconds)
    used = (one.cpu_seconds() - start for one, start in zip(clusters, before))
    cells = " | ".join(f"{100 * cpu / seconds:.1f}" for cpu in used)
    print(f"| Idle afterwards, % of a core | {cells} | | |")


def measure(work: Workloads, clusters: list[Cluster], turns: int) -> None:
    def run(load: Load, max_warm_up_s: float) -> None:
        results = work.throughput(clusters, load, max_warm_up_s, turns)
        compare(f"{load.name}, records/s", results, "rates")
        compare(f"{load.name}, CPU µs/record", results, "cpus")

    print("| | Earlier | Now | ACLs | Now / earlier | ACLs / now |")
    print("|---|--:|--:|--:|--:|--:|")
    run(UNBATCHED, 30)
    run(BATCHED, 6)
    time.sleep(3 * work.scale)
    idle(clusters, 10 * work.scale)


def main() -> int:
    parser = argparse.ArgumentParser(prog="overhead.sh", description=__doc__)
    parser.add_argument("earlier", type=Path, help="the earlier build's .tar.gz")
    parser.add_argument("--turns", type=int, default=7)
    parser.add_argument("--scale", type=float, default=1, help="0.05 tests the script")
    options = parser.parse_args()
    if not options.earlier.is_file() or options.turns < 1 or options.scale <= 0:
        parser.error("name a distribution's file; --turns and --scale must be above 0")
    exit_on_sigterm()
    earlier = {"TIDEMARK_DIST": str(options.earlier), "TIDEMARK_DIST_NAME": "earlier"}
    clusters = [
        variant("earlier", 10, **earlier),
        variant("now", 20),
        variant("acls", 30, TIDEMARK_EXTRA_CONFIG=AUTHORIZER),
    ]
    class_path = compile_generator()
    with ExitStack() as stack:
        writer, admin = (
            stack.enter_context(closing(Generator(class_path))) for _ in range(2)
        )
        for cluster in clusters:
            stack.enter_context(cluster.running(admin))
        acls = clusters[-1]
        command = [BENCH / "run.py", "--ctl", acls.script, "--label", "acls"]
        command += ["--only", "acls", "--out", os.devnull]
        created = subprocess.check_output(command, env=acls.environment, text=True)
        if '"acls": 10000' not in created:
            parser.exit(1, f"The ACLs were not created: {created}\n")
        measure(Workloads(writer, admin, options.scale), clusters, options.turns)
    return 0


if __name__ == "__main__":
    sys.exit(main())
