#!/usr/bin/env bash
# Measures acks=all on three processes while one follower is 100 ms slower or frozen: a majority topic and the ISR rule
# on Tidemark, then Apache Kafka.
#
#   bench/quorum.sh [SECONDS]    of each latency measurement (default 8)
#
# Run `mvn -B package -DskipTests` first. The environment is that of tidemark.sh and peer/kafka.sh; ports 200 and 300
# above theirs are used too. Exit 0: the targets are met; 1: one is missed; 2: usage.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
seconds=${1:-8}
[[ $seconds =~ ^[1-9][0-9]{0,2}$ ]] || { sed -n '2,8p' "${BASH_SOURCE[0]}"; exit 2; }
export BENCH_HOME=${BENCH_HOME:-${TMPDIR:-/tmp}/kbase}
export TIDEMARK_NAME=quorum-tidemark KAFKA_NAME=quorum-kafka STOP_WAIT=1
classes=$BENCH_HOME/quorum-classes
mkdir -p "$classes"
[ -d "$BENCH_HOME/lib-${KAFKA_VERSION:-4.4.0}" ] || "$here/peer/kafka.sh" resolve
classpath=$("$here/peer/kafka.sh" classpath)
javac -proc:none -cp "$classpath" -d "$classes" "$here"/quorum/*.java
trap '"$here/tidemark.sh" stop; "$here/peer/kafka.sh" stop' EXIT

failed=0
measure() { # SYSTEM CONTROL_SCRIPT
  local node port file servers
  "$2" format combined3
  servers=$("$2" bootstrap)
  for node in 1 2 3; do
    # Followers reach each leader through a FollowerProxy; clients and controllers do not.
    port=$(cut -d, -f"$node" <<<"$servers" | cut -d: -f2)
    file=$BENCH_HOME/quorum-$1/node.$node.properties
    cat >>"$file" <<CONFIG
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 100)),REPLICATION://127.0.0.1:$((port + 200))
advertised.listeners=PLAINTEXT://127.0.0.1:$port,REPLICATION://127.0.0.1:$((port + 300))
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,REPLICATION:PLAINTEXT
inter.broker.listener.name=REPLICATION
CONFIG
  done
  "$2" start combined3
  java -Xms256m -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$classes:$classpath" QuorumBench "$1" "$2" "$servers" "$seconds" || failed=1
  "$2" clean
}
measure tidemark "$here/tidemark.sh"
measure kafka "$here/peer/kafka.sh"
exit $failed
