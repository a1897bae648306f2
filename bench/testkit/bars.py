"""The bars of the testkit, each measured in new JVMs without flags. bench/testkit.sh runs it from the root of a checkout."""
import os
import subprocess
import sys
from pathlib import Path
from statistics import median

JVMS, STARTS, ROUNDS = 5, 6, 3
MB = 1e6
JAR = max(Path("testkit/target").glob("tidemark-testkit-*.jar"), key=os.path.getmtime)
TARGET = Path("bench/testkit/target")
PEER = (TARGET / "classpath").read_text().strip().split(":")
OWN = ["testkit/target/test-classes", JAR] + [jar for jar in PEER if Path(jar).name.startswith("slf4j-")]


def run(tool, classpath, *args):
    """The lines that a tool of the JDK prints."""
    home = os.environ.get("JAVA_HOME")
    command = [f"{home}/bin/{tool}" if home else tool, "-cp", ":".join(map(str, classpath)), *map(str, args)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=300)
    if done.returncode != 0:
        sys.exit(f"FAIL  {tool} {args} was not measured:\n{done.stderr}")
    return done.stdout.splitlines()


def table(main, *args):
    return [[int(cell) for cell in line.split()] for line in run("java", OWN, "dev.tidemark.testkit." + main, *args)]


def bar(what, values, limit, unit, more=""):
    holds = median(values) <= limit
    spread = f"; median of {len(values)}, {min(values):g} to {max(values):g}" if len(values) > 1 else ""
    print(f"{'PASS' if holds else 'FAIL'}  {what}: {median(values):g} {unit} (bar: at most {limit}){spread}{more}", flush=True)
    return holds


def starts(name, brokers, cold_ms, warm_ms):
    jvms = [table("StartTimes", brokers, STARTS) for _ in range(JVMS)]
    yield bar(f"{name}, first start in a JVM", [jvm[0][0] for jvm in jvms], cold_ms, "ms")
    yield bar(f"{name}, slowest of the next {STARTS - 1} starts", [max(row[0] for row in jvm[1:]) for jvm in jvms], warm_ms, "ms")
    yield bar(f"{name}, slowest of {STARTS} stops", [max(row[1] for row in jvm) for jvm in jvms], 200, "ms")


def footprint():
    running, before, after = table("Footprint")
    heap, metaspace, files, threads = (late - early for early, late in zip(before, after))
    yield bar("heap with one broker", [round(running[0] / MB, 1)], 60, "MB")
    yield bar("jar", [round(JAR.stat().st_size / MB, 1)], 45, "MB")
    yield bar("50 starts and stops leave", [threads], 0, "threads")
    yield bar("50 starts and stops leave", [files], 0, "open files")
    # Neither is ever exactly where it was: the JVM keeps what its compiler learns.
    yield bar("50 starts and stops leave", [round(heap / MB, 1)], 1, "MB of heap")
    yield bar("50 starts and stops leave", [round(metaspace / MB, 1)], 5, "MB of metaspace")


def small_tests():
    classpath = [TARGET, *PEER, JAR]
    run("javac", classpath, "-proc:none", "-d", TARGET, "bench/testkit/SmallTests.java")
    times = {"SharedClients": [], "OnKafka": [], "OwnClients": []}
    for turn in range(ROUNDS):
        for name in reversed(times) if turn % 2 else times:
            times[name].append(int(run("java", classpath, "SmallTests", name)[-1]))
    for name, what in ("SharedClients", "that share their clients"), ("OwnClients", "with new clients each"):
        ratios = [round(own / peer, 2) for own, peer in zip(times[name], times["OnKafka"])]
        medians = f"; medians {median(times[name])} and {median(times['OnKafka'])} ms"
        yield bar(f"100 tests {what}", ratios, 1, "of embedded Kafka's first", medians)


results = [*starts("three brokers", 3, 1500, 250), *starts("one broker", 1, 800, 100), *footprint(), *small_tests()]
sys.exit(0 if all(results) else 1)
