#!/usr/bin/env bash
# Measures transactions on three processes, on Apache Kafka and then on Tidemark, and the heap of 100,000
# transactional ids on Tidemark.
#
#   bench/transactions.sh [SECONDS]    of each measurement (default 10); Kafka warms up twelve times as long
#
# Run `mvn -B package -DskipTests` first. The environment is that of tidemark.sh and peer/kafka.sh. Needs Linux.
# Exit 0: the targets are met; 1: one is missed; 2: usage.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
seconds=${1:-10}
[[ $seconds =~ ^[1-9][0-9]{0,2}$ ]] || { sed -n '2,8p' "${BASH_SOURCE[0]}"; exit 2; }
export BENCH_HOME=${BENCH_HOME:-${TMPDIR:-/tmp}/kbase}
export TIDEMARK_NAME=transactions-tidemark KAFKA_NAME=transactions-kafka STOP_WAIT=1
classes=$BENCH_HOME/transactions-classes
mkdir -p "$classes"
[ -d "$BENCH_HOME/lib-${KAFKA_VERSION:-4.4.0}" ] || "$here/peer/kafka.sh" resolve
classpath=$("$here/peer/kafka.sh" classpath)
javac -proc:none -cp "$classpath" -d "$classes" "$here"/transactions/*.java
# After a failure, the nodes' logs stay in BENCH_HOME.
trap '"$here/tidemark.sh" stop; "$here/peer/kafka.sh" stop' EXIT

measure() { # SYSTEM CONTROL_SCRIPT WARM_UP_SECONDS
  "$2" format combined3
  "$2" start combined3
  java -Xms512m -Xmx512m -XX:+UseSerialGC -cp "$classes:$classpath" \
    TransactionBench "$1" "$("$2" bootstrap)" "$("$2" pids)" "$seconds" "$classes/kafka.properties" "$3"
  "$2" clean
}
measure kafka "$here/peer/kafka.sh" $((12 * seconds))
measure tidemark "$here/tidemark.sh" $((2 * seconds))
