#!/usr/bin/env bash
# This build beside an earlier one, and beside itself with 10,000 ACLs; --help says more.
# Run `mvn -B package` first. The environment is that of tidemark.sh.
set -euo pipefail
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/quick/overhead.py" "$@"
