#!/usr/bin/env bash
# Failover and restart with 20,000 partitions of three replicas; --help says how they are timed.
# Run `mvn -B package` first. The environment is that of tidemark.sh.
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/quick/partitions.py" "$@"
