"""Clusters and load generators as child processes, and the CPU that they use."""

import json
import os
import select
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

BENCH = Path(__file__).resolve().parent.parent
HOME = Path(
    os.environ.get("BENCH_HOME") or Path(os.environ.get("TMPDIR", "/tmp"), "kbase")
)
KAFKA = BENCH / "peer" / "kafka.sh"
TIDEMARK = BENCH / "tidemark.sh"
TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


class BenchError(Exception):
    """A step failed; other steps may still work."""


def log(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


def exit_on_sigterm() -> None:
    """Lets `finally` blocks stop the clusters, which run in sessions of their own."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))


def wait_for(
    what: str, done: Callable[[], bool], timeout_s: float, pause_s: float = 0.1
) -> None:
    end = time.monotonic() + timeout_s
    last = ""
    while time.monotonic() < end:
        try:
            if done():
                return
        except BenchError as e:
            last = f": {e}"
        time.sleep(pause_s)
    raise BenchError(f"timed out after {timeout_s:.0f} s waiting for {what}{last}")


def jdk_tool(name: str) -> str:
    home = os.environ.get("JAVA_HOME")
    return str(Path(home, "bin", name)) if home else name


def compile_generator() -> str:
    """Returns the class path of bench/load."""
    jars = HOME / f"lib-{os.environ.get('KAFKA_VERSION', '4.4.0')}"
    if not jars.is_dir():
        subprocess.run([KAFKA, "resolve"], check=True)
    path = subprocess.check_output([KAFKA, "classpath"], text=True).strip()
    classes = HOME / "load-classes"
    sources = sorted((BENCH / "load").glob("*.java"))
    subprocess.run(
        [jdk_tool("javac"), "--release", "17", "-proc:none", "-nowarn"]
        + ["-cp", path, "-d", classes, *sources],
        check=True,
    )
    return f"{classes}:{path}"


def cpu_seconds(stat: Path) -> float:
    fields = stat.read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND


class Generator:
    """A JVM that runs bench/load/Load.java. One that times out is replaced."""

    def __init__(self, class_path: str, niceness: int = 0) -> None:
        self.command = ["nice", "-n", str(niceness), jdk_tool("java")]
        self.command += ["-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
        self.command += ["-XX:TieredStopAtLevel=1", "-cp", class_path, "Load"]
        self.process = self._start()

    def _start(self) -> subprocess.Popen:
        pipe = subprocess.PIPE
        return subprocess.Popen(self.command, stdin=pipe, stdout=pipe, bufsize=0)

    def __call__(self, *words: object, timeout_s: float = 45) -> dict:
        line = b""
        with suppress(BrokenPipeError):
            self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
            if select.select([self.process.stdout], [], [], timeout_s)[0]:
                line = self.process.stdout.readline()
        if not line.startswith(b"{"):
            self.restart()
            raise BenchError(f"{words[0]} gave no result within {timeout_s:.0f} s")
        result = json.loads(line)
        if "error" in result:
            raise BenchError(f"{words[0]}: {result['error']}")
        return result

    def cpu_seconds(self) -> float:
        return cpu_seconds(Path(f"/proc/{self.process.pid}/stat"))

    def restart(self) -> None:
        self.close()
        self.process = self._start()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


class Cluster:
    """Kafka or Tidemark, through its control script. `shards` overrides Tidemark's default."""

    def __init__(self, system: str, nodes: int, shards: int = 0) -> None:
        self.nodes = nodes
        self.shards = shards
        self.label = f"{system}-{shards}" if shards else system
        self.script = KAFKA if system == "kafka" else TIDEMARK
        self.folder = HOME / f"quick-{self.label}"
        config = os.environ.get("TIDEMARK_EXTRA_CONFIG", "")
        if shards:
            config += f"\ntidemark.data.shards={shards}"
        self.environment = os.environ | {
            "KAFKA_NAME": self.folder.name,
            "TIDEMARK_NAME": self.folder.name,
            "TIDEMARK_DIST_NAME": "quick",
            "TIDEMARK_PORT": str(
                int(os.environ.get("TIDEMARK_PORT", "29092")) + shards
            ),
            "TIDEMARK_EXTRA_CONFIG": config,
            "STOP_WAIT": "0",
        }
        self.brokers: list[str] = []
        self.pids: dict[int, int] = {}

    def control(self, *words: object) -> str:
        command = [self.script, *map(str, words)]
        try:
            return subprocess.check_output(
                command, env=self.environment, text=True, timeout=300
            ).strip()
        except subprocess.SubprocessError as e:
            raise BenchError(str(e)) from e

    def read_pids(self) -> None:
        pairs = (one.split(":") for one in self.control("pids").split(",") if one)
        self.pids = {int(node): int(pid) for node, pid in pairs}

    @contextmanager
    def running(self, admin: Generator) -> Iterator["Cluster"]:
        """Starts on new data. Afterwards the data is removed, and the logs are kept."""
        mode = "single" if self.nodes == 1 else "combined3"
        try:
            self.control("stop")
            self.control("format", mode)
            self.control("start", mode)
            self.brokers = self.control("bootstrap").split(",")
            wait_for(
                f"{self.label}; see its logs in {self.folder}.{mode}",
                lambda: all(
                    admin("brokers", one)["count"] == self.nodes for one in self.brokers
                ),
                60,
            )
            self.read_pids()
            if len(self.pids) != self.nodes:
                raise BenchError(f"another process has the ports of {self.label}")
            yield self
        finally:
            self.control("stop")
            for data in self.folder.glob("data.*"):
                subprocess.run(["rm", "-rf", data], check=False)
            logs = Path(f"{self.folder}.{mode}")
            shutil.rmtree(logs, ignore_errors=True)
            with suppress(FileNotFoundError):
                self.folder.rename(logs)

    def cpu_seconds(self) -> float:
        return sum(cpu_seconds(Path(f"/proc/{pid}/stat")) for pid in self.pids.values())

    def thread_seconds(self) -> Counter[str]:
        """CPU by thread name, over all nodes; threads that have ended are left out."""
        seconds: Counter[str] = Counter()
        for pid in self.pids.values():
            for task in Path(f"/proc/{pid}/task").iterdir():
                with suppress(OSError):
                    name = (task / "comm").read_text().strip()
                    seconds[name] += cpu_seconds(task / "stat")
        return seconds

    def disk_read_bytes(self) -> int:
        return sum(
            int(line.split()[1])
            for pid in self.pids.values()
            for line in Path(f"/proc/{pid}/io").read_text().splitlines()
            if line.startswith("read_bytes:")
        )
