#!/usr/bin/env bash
# Measures what the consistency levels cost on three processes, over HTTP and with the client library.
#
#   bench/reads.sh [SECONDS]    of each measurement (default 8)
#
# Run `mvn -B package -DskipTests` first. The environment is that of tidemark.sh; ports 200 above its own are used too.
# Exit 0: the targets are met; 1: one is missed; 2: usage.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
seconds=${1:-8}
[[ $seconds =~ ^[1-9][0-9]{0,2}$ ]] || { sed -n '2,7p' "${BASH_SOURCE[0]}"; exit 2; }
export BENCH_HOME=${BENCH_HOME:-${TMPDIR:-/tmp}/kbase}
export TIDEMARK_NAME=reads STOP_WAIT=1
classes=$BENCH_HOME/reads-classes
mkdir -p "$classes"
classpath="$("$here/tidemark.sh" resolve)/lib/*"
javac -proc:none -cp "$classpath" -d "$classes" "$here"/reads/*.java

"$here/tidemark.sh" format combined3
trap '"$here/tidemark.sh" clean' EXIT
servers=$("$here/tidemark.sh" bootstrap)
http_ports=()
for node in 1 2 3; do
  http_ports+=($(($(cut -d, -f"$node" <<<"$servers" | cut -d: -f2) + 200)))
  cat >>"$BENCH_HOME/reads/node.$node.properties" <<CONFIG
tidemark.http.listener=127.0.0.1:${http_ports[-1]}
broker.rack=r$node
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
CONFIG
done
"$here/tidemark.sh" start combined3
java -Xms256m -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.util.logging.config.file=/dev/null \
  -cp "$classes:$classpath" ReadBench "$servers" "$seconds" "${http_ports[0]}" "${http_ports[1]}"
