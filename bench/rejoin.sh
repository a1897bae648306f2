#!/usr/bin/env bash
# What the comparison of replicas costs in CPU and in the time to rejoin the ISR; see --help.
# Run `mvn -B package` first. The environment is that of tidemark.sh.
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/quick/rejoin.py" "$@"
