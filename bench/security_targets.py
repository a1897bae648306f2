#!/usr/bin/env python3
"""Prints the medians of security.sh's lines beside their targets. Exit 1 if one is missed."""

import json
import statistics
import sys
from pathlib import Path

CPU = "broker_cpu_s_per_mrec"
# What is measured, label, baseline, workload, field, and the lowest and highest ratio that pass.
TARGETS = [
    ("TLS: produce, MB/s", "tidemark", "kafka", "a", "steady_mb_s", 1.3, None),
    ("TLS: produce, CPU s/M records", "tidemark", "kafka", "a", CPU, None, 0.6),
    ("TLS: consume, MB/s", "tidemark", "kafka", "f", "fetch_mb_s", 1.3, None),
    ("TLS: consume, CPU s/M records", "tidemark", "kafka", "f", CPU, None, 0.6),
]


def median(lines: list[dict], label: str, workload: str, field: str) -> float:
    return statistics.median(
        line[field]
        for line in lines
        if line["label"] == label and line["workload"] == workload
    )


def main() -> int:
    lines = [json.loads(line) for line in Path(sys.argv[1]).read_text().splitlines()]
    failed = [line for line in lines if "error" in line or "errors" in line]
    if failed:
        print("FAIL: a workload had errors:", failed[0])
        return 1
    missed = False
    for name, label, baseline, workload, field, lowest, highest in TARGETS:
        value = median(lines, label, workload, field)
        base = median(lines, baseline, workload, field)
        ratio = value / base
        passes = ratio >= lowest if lowest else ratio <= highest
        target = f">= {lowest}" if lowest else f"<= {highest}"
        verdict = "PASS" if passes else "FAIL"
        print(f"{verdict} {name}: {value:.1f} / {base:.1f} = {ratio:.2f} ({target})")
        missed |= not passes
    return int(missed)


sys.exit(main())
