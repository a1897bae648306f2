#!/usr/bin/env python3
"""Measures failure detection on three nodes that are brokers and voters.

First the cluster takes writes for --watch seconds beside --busy spinning processes, and
every election in that time counts as needless. Then a leader is frozen --freezes times
as the active controller and as many times as a follower of the quorum.
Run `mvn -B package -DskipTests` first. Needs Linux.
"""

import argparse
import contextlib
import json
import os
import random
import signal
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

NODES = (1, 2, 3)
TOPIC = "silence"
TIMEOUT_S = 60
SPIN = "while True: pass"
WRITE = """import os, sys
block = os.urandom(64 << 20)
while True:
    with open(sys.argv[1], "wb") as file:
        file.write(block); file.flush(); os.fsync(file.fileno())
"""


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def one_record_batch() -> bytes:
    now_ms = int(time.time() * 1000)
    body = struct.pack(">hiqqqhii", 0, 0, now_ms, now_ms, -1, -1, -1, 1)
    body += bytes([14, 0, 0, 0, 1, 2, ord("x"), 0])
    return struct.pack(">qiibI", 0, len(body) + 9, -1, 2, crc32c(body)) + body


BATCH = one_record_batch()


def acknowledges(port: int, partition: int) -> bool:
    """Sends a Produce request, version 3, with acks=all."""
    name = struct.pack(">h", len(TOPIC)) + TOPIC.encode()
    request = struct.pack(">hhihhhii", 0, 3, 0, 0, -1, -1, 1000, 1) + name
    request += struct.pack(">iii", 1, partition, len(BATCH)) + BATCH
    try:
        with socket.create_connection(("127.0.0.1", port), 2) as peer:
            peer.sendall(struct.pack(">i", len(request)) + request)
            with peer.makefile("rb") as stream:
                response = stream.read(int.from_bytes(stream.read(4), "big"))
    except OSError:
        return False
    return response[16 + len(name) :][:2] == b"\0\0"


def until(what: str, condition: Callable[[], bool], poll_s: float = 0.02) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"Timed out after {TIMEOUT_S} s waiting for {what}")
        time.sleep(poll_s)


class Cluster:
    """Its processes end with the given stack."""

    def __init__(
        self, launcher: str, folder: Path, stack: contextlib.ExitStack
    ) -> None:
        self.launcher, self.folder, self.stack = launcher, folder, stack
        self.pids: dict[int, int] = {}
        with contextlib.ExitStack() as held:
            ports = [
                held.enter_context(
                    socket.create_server(("127.0.0.1", 0))
                ).getsockname()[1]
                for _ in range(2 * len(NODES))
            ]
        self.ports = dict(zip(NODES, ports))
        self.voters = dict(zip(NODES, ports[len(NODES) :]))

    def spawn(self, log: str, *command: str) -> subprocess.Popen:
        with (self.folder / log).open("a") as out:
            process = subprocess.Popen(command, stdout=out, stderr=out)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def run(self, *words: str) -> str:
        return subprocess.check_output([self.launcher, *words], text=True)

    def ask(self, line: str) -> str:
        return self.run(*line.split(), "-b", f"127.0.0.1:{self.ports[1]}")

    def log(self, *nodes: int) -> str:
        return "".join((self.folder / f"{node}.log").read_text() for node in nodes)

    def start(self, configs: list[str]) -> None:
        cluster_id = self.run("random-uuid").strip()
        voters = ",".join(f"{n}@127.0.0.1:{port}" for n, port in self.voters.items())
        for node in NODES:
            file = self.folder / f"{node}.properties"
            lines = [
                f"node.id={node}",
                "process.roles=broker,controller",
                f"log.dirs={self.folder}/{node}",
                f"listeners=PLAINTEXT://127.0.0.1:{self.ports[node]},CONTROLLER://127.0.0.1:{self.voters[node]}",
                "controller.listener.names=CONTROLLER",
                f"controller.quorum.voters={voters}",
            ]
            file.write_text("\n".join(lines + configs))
            self.run("format", f"--config={file}", f"--cluster-id={cluster_id}")
            command = (self.launcher, "server", f"--config={file}")
            self.pids[node] = self.spawn(f"{node}.log", *command).pid
        try:
            until("three nodes", lambda: all("is ready" in self.log(n) for n in NODES))
        except SystemExit:
            print(self.log(*NODES), file=sys.stderr)
            raise
        self.ask(f"topic create {TOPIC} --partitions 3 --replication-factor 3")
        self.settle()

    def partitions(self) -> list[dict]:
        return json.loads(self.ask(f"topic describe {TOPIC} --format json"))[
            "partitions"
        ]

    def quorum(self) -> dict:
        return json.loads(self.ask("quorum --format json"))

    def settle(self) -> None:
        until(
            "full ISRs", lambda: all(len(p["isr"]) == 3 for p in self.partitions()), 1
        )


def watch(cluster: Cluster, seconds: int, busy: int) -> None:
    leaders = [(p["leader"], p["partition"]) for p in cluster.partitions()]
    epoch = cluster.quorum()["epoch"]
    commands = [SPIN] * busy + [WRITE] * (busy > 0)
    scratch = str(cluster.folder / "scratch")
    load = [
        cluster.spawn("load.log", sys.executable, "-c", c, scratch) for c in commands
    ]
    end, results, loads = time.monotonic() + seconds, [], []
    while time.monotonic() < end:
        results += [acknowledges(cluster.ports[node], index) for node, index in leaders]
        loads.append(os.getloadavg()[0])
        time.sleep(0.2)
    for process in load:
        process.kill()
    print(
        f"{seconds} s at a load average of {statistics.mean(loads):.1f} (peak {max(loads):.1f}):",
        f"{cluster.log(*NODES).count('were silent')} fencings,",
        f"{cluster.quorum()['epoch'] - epoch} controller elections,",
        f"{results.count(False)} of {len(results)} writes failed",
        flush=True,
    )


def freeze(cluster: Cluster, is_controller: bool) -> float:
    """Returns the seconds from SIGSTOP until another broker acknowledges a write."""
    active = cluster.quorum()["activeController"]
    victim = active if is_controller else active % len(NODES) + 1
    if all(p["leader"] != victim for p in cluster.partitions()):
        cluster.ask(f"topic elect {TOPIC}")
    index = next(p["partition"] for p in cluster.partitions() if p["leader"] == victim)
    others = [port for node, port in cluster.ports.items() if node != victim]
    time.sleep(random.uniform(0, 2))  # any moment between two heartbeats
    began = time.monotonic()
    os.kill(cluster.pids[victim], signal.SIGSTOP)
    until("a new leader", lambda: any(acknowledges(port, index) for port in others))
    took = time.monotonic() - began
    os.kill(cluster.pids[victim], signal.SIGCONT)
    time.sleep(1)  # until the thawed node has read that it left the ISRs
    cluster.settle()
    return took


def main() -> None:
    checkout = Path(__file__).resolve().parent.parent
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--watch", type=int, default=60, metavar="SECONDS")
    parser.add_argument(
        "--busy", type=int, default=8, help="above 0, one more writes and syncs"
    )
    parser.add_argument("--freezes", type=int, default=5)
    parser.add_argument(
        "--launcher", default=f"{checkout}/server/target/dist/bin/tidemark"
    )
    parser.add_argument(
        "configs", nargs="*", metavar="KEY=VALUE", help="for every node"
    )
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        cluster = Cluster(args.launcher, Path(folder), stack)
        cluster.start(args.configs)
        if args.watch:
            watch(cluster, args.watch, args.busy)
        for name, is_controller in (("leader", False), ("leader and controller", True)):
            times = sorted(freeze(cluster, is_controller) for _ in range(args.freezes))
            if times:
                print(f"frozen {name}:", *(f"{s:.2f}" for s in times), "s", flush=True)


if __name__ == "__main__":
    main()
