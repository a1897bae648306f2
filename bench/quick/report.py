"""Turns the quick comparison's lines into Markdown tables and a plot."""

import json
import math
import statistics
from dataclasses import dataclass
from html import escape
from pathlib import Path

# Label, number of nodes and workload.
Key = tuple[str, int, str]

CPU = "cpu_us_per_record"
RATE = "records_per_s"
CPU_WITHOUT_JIT = "cpu_us_without_jit"
UNITS = {CPU: "µs/record", CPU_WITHOUT_JIT: "µs/record", RATE: "records/s"}
PROJECTED_CORES = (4, 8, 16)


@dataclass(frozen=True)
class Row:
    """Compares one field of two labels. A rate must reach its target; all else stay below."""

    title: str
    nodes: int
    workload: str
    field: str
    target: float | None = None
    label: str = "tidemark"
    baseline: str = "kafka"


ROWS = [
    Row("Small writer's p99, alone", 1, "alone", "p99_ms"),
    Row("Small writer's p99 during partition churn", 1, "churn", "p99_ms", 1),
    Row("Small writer's p99 beside cold readers", 1, "cold", "p99_ms", 0.5),
    Row("Those readers' throughput", 1, "cold", "read_mb_per_s"),
    Row("p50 at 500 records/s, three nodes", 3, "steady", "p50_ms"),
    Row("p99 at 500 records/s, three nodes", 3, "steady", "p99_ms"),
    Row("p99.9 at 500 records/s, three nodes", 3, "steady", "p999_ms", 0.25),
    Row("Broker CPU, batched 1 KiB, three nodes", 3, "batched", CPU, 0.25),
    Row("The same without JIT compilation", 3, "batched", CPU_WITHOUT_JIT),
    Row("Throughput, batched 1 KiB, three nodes", 3, "batched", RATE),
    Row("Broker CPU, unbatched, three nodes", 3, "unbatched", CPU, 0.1),
    Row("The same without JIT compilation", 3, "unbatched", CPU_WITHOUT_JIT),
    Row("Throughput, unbatched, three nodes", 3, "unbatched", RATE),
    Row("gzip throughput, 2 shards against Kafka", 1, "gzip", RATE, 1, "tidemark-2"),
    Row(
        "gzip throughput, 2 shards against 1",
        1,
        "gzip",
        RATE,
        1.6,
        "tidemark-2",
        "tidemark-1",
    ),
    *(
        Row(
            f"Broker CPU, {title}, 4 shards against 1",
            1,
            name,
            CPU,
            1.25,
            "tidemark-4",
            "tidemark-1",
        )
        for title, name in (
            ("gzip", "gzip"),
            ("batched 1 KiB", "batched-8"),
            ("unbatched", "unbatched-8"),
        )
    ),
]


def shard_seconds(line: dict) -> dict[str, float]:
    return {name: s for name, s in line["threads"].items() if name.startswith("shard-")}


def read(path: Path) -> dict[Key, dict]:
    results = {}
    for line in map(json.loads, path.read_text().splitlines()):
        shards = line["label"].partition("-")[2]
        if shards and "error" not in line and len(shard_seconds(line)) != int(shards):
            line["error"] = f"{len(shard_seconds(line))} shards worked, not {shards}"
        results[line["label"], line["nodes"], line["workload"]] = line
    return results


def value(results: dict[Key, dict], row: Row, label: str) -> float | None:
    line = results.get((label, row.nodes, row.workload), {})
    return None if "error" in line else line.get(row.field)


def ratio(results: dict[Key, dict], row: Row) -> float | None:
    ours, base = value(results, row, row.label), value(results, row, row.baseline)
    return ours / base if ours and base else None


def is_met(row: Row, measured: float | None) -> bool:
    if row.target is None or measured is None:
        return row.target is None
    return measured >= row.target if row.field == RATE else measured <= row.target


def number(x: float | None) -> str:
    if x is None:
        return "-"
    return f"{x:,.0f}" if x >= 100 else f"{x:.1f}" if x >= 10 else f"{x:.2f}"


def target_text(row: Row) -> str:
    return f"{'≥' if row.field == RATE else '≤'} {row.target:g}" if row.target else ""


def print_table(results: dict[Key, dict]) -> None:
    print("| Measurement | Unit | Tidemark | Kafka or 1 shard | Ratio | Target |")
    print("|---|---|--:|--:|--:|--:|")
    for row in ROWS:
        measured = ratio(results, row)
        verdict = target_text(row)
        if not is_met(row, measured):
            verdict += ", **missed**" if measured else ", **not measured**"
        unit = UNITS.get(row.field, "ms" if row.field.endswith("_ms") else "MB/s")
        values = [value(results, row, row.label), value(results, row, row.baseline)]
        cells = [row.title, unit, *map(number, [*values, measured]), verdict]
        print("| " + " | ".join(cells) + " |")


def serial_share(line: dict) -> float:
    """CPU that more shards cannot spread: the control shard, the thread that stops all
    others to collect garbage, and what shard 0 does beyond the others' mean."""
    shards = shard_seconds(line)
    first = shards.pop("shard-0")
    extra = max(0, first - statistics.mean(shards.values()))
    others = sum(line["threads"].get(name, 0) for name in ("control", "VM Thread"))
    return min(1, (extra + others) / line["cpu_s"])


def print_projection(results: dict[Key, dict]) -> None:
    print(
        "\nProjected records/s of one node, by Amdahl's law from the run with 4 shards:\n"
    )
    cores = " | ".join(f"{n} cores" for n in PROJECTED_CORES)
    print(f"| Load | CPU, µs/record | Serial share | {cores} |")
    print("|---|--:|--:|" + "--:|" * len(PROJECTED_CORES))
    for row in ROWS:
        cpu_us = value(results, row, row.label)
        if row.label == "tidemark-4" and cpu_us:
            share = serial_share(results[row.label, row.nodes, row.workload])
            rates = (1e6 / cpu_us / (share + (1 - share) / n) for n in PROJECTED_CORES)
            cells = " | ".join(f"{float(f'{rate:.2g}'):,.0f}" for rate in rates)
            title = row.title.split(", ")[1]
            print(f"| {title} | {number(cpu_us)} | {100 * share:.1f} % | {cells} |")


def print_notes(results: dict[Key, dict]) -> None:
    print()
    for (label, nodes, workload), line in results.items():
        name = f"- {label}, {nodes} node(s), {workload}"
        if "error" in line:
            print(f"{name} failed: {line['error']}")
        elif "level" in line:
            print(
                f"{name}: {'level' if line['level'] else 'NOT level'} after "
                f"{len(line['warm_up_rates'])} rounds; then JIT {line['jit_share']:.0%} "
                f"and generator {line['generator_cpu_share']:.0%} of broker CPU"
            )
    if any(line["scale"] < 1 for line in results.values()):
        print("\nSome results come from a reduced scale; they only test the script.")


def plot(results: dict[Key, dict]) -> str:
    """Each ratio that has a target, as a bar from 1 on a logarithmic axis."""
    rows = [(row, ratio(results, row)) for row in ROWS if row.target]
    left, width, top, step = 330, 400, 46, 28
    lowest, highest = 1 / 64, 8
    bottom = top + step * len(rows)

    def x(value: float) -> float:
        bounded = min(highest, max(lowest, value))
        share = math.log(bounded / lowest) / math.log(highest / lowest)
        return round(left + width * share, 1)

    def text(at_x: float, at_y: float, words: str, anchor: str = "start") -> str:
        return (
            f'<text x="{at_x}" y="{at_y}" text-anchor="{anchor}">{escape(words)}</text>'
        )

    def line(
        at_x: float, from_y: float, to_y: float, colour: str, wide: int = 1
    ) -> str:
        return f'<path d="M{at_x} {from_y}V{to_y}" stroke="{colour}" stroke-width="{wide}"/>'

    title = (
        "Ratio to Kafka or to 1 shard. Black marks are targets; orange bars miss them."
    )
    parts = [
        (
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 880 {bottom + 34}" '
            'role="img" font-family="sans-serif" font-size="13" fill="#222">'
        ),
        f"<title>{title}</title>",
        '<rect width="100%" height="100%" fill="#fff"/>',
        text(12, 24, title),
    ]
    for tick in (0.02, 0.05, 0.1, 0.25, 0.5, 1, 2, 4):
        parts.append(line(x(tick), top, bottom, "#888" if tick == 1 else "#e2e2e2"))
        parts.append(text(x(tick), bottom + 18, f"{tick:g}", "middle"))
    for index, (row, measured) in enumerate(rows):
        y = top + step * index
        parts.append(text(left - 10, y + 18, row.title, "end"))
        if measured:
            start, end = sorted((x(1), x(measured)))
            colour = "#2b7bba" if is_met(row, measured) else "#e08214"
            parts.append(
                f'<rect x="{start}" y="{y + 7}" width="{max(1, end - start):.1f}" '
                f'height="14" fill="{colour}"/>'
            )
        parts.append(line(x(row.target), y + 3, y + 25, "#000", 2))
        parts.append(
            text(left + width + 12, y + 18, f"{number(measured)} ({target_text(row)})")
        )
    return "\n".join([*parts, "</svg>\n"])


def write(lines: Path, svg: Path) -> int:
    """Prints the tables and writes the plot. Returns 1 unless every target is met."""
    results = read(lines)
    print_table(results)
    print_projection(results)
    print_notes(results)
    svg.write_text(plot(results), encoding="utf-8")
    return int(not all(is_met(row, ratio(results, row)) for row in ROWS))
