#!/usr/bin/env bash
# Measures three nodes with TLS on every listener, on Apache Kafka and on Tidemark.
#
#   bench/security.sh [SCALE [ROUNDS]]    SCALE multiplies run.py's numbers of records (default 1);
#                                         ROUNDS of the two clusters, in alternating order (default 3)
#
# Run `mvn -B package -DskipTests` first. The environment is that of tidemark.sh and peer/kafka.sh; RUN_FLAGS are
# further flags of run.py. Needs Linux and openssl. Exit 0: the targets are met; 1: one is missed; 2: usage.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
scale=${1:-1} rounds=${2:-3}
[[ $scale =~ ^[0-9.]+$ && $rounds =~ ^[1-9]$ ]] || { sed -n '2,8p' "${BASH_SOURCE[0]}"; exit 2; }
export BENCH_HOME=${BENCH_HOME:-${TMPDIR:-/tmp}/kbase}
export TIDEMARK_NAME=security-tidemark KAFKA_NAME=security-kafka STOP_WAIT=1
files=$BENCH_HOME/security
mkdir -p "$files"
rm -f "$files/lines.jsonl"
[ -d "$BENCH_HOME/lib-${KAFKA_VERSION:-4.4.0}" ] || "$here/peer/kafka.sh" resolve
trap '"$here/tidemark.sh" clean; "$here/peer/kafka.sh" clean' EXIT

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1 \
  -keyout "$files/key.pem" -out "$files/ca.pem" 2> /dev/null
cat "$files/key.pem" "$files/ca.pem" > "$files/node.pem"
trust="ssl.truststore.type=PEM
ssl.truststore.location=$files/ca.pem"
export CLIENT_CONFIG=$files/client.properties
printf 'security.protocol=SSL\n%s\n' "$trust" > "$CLIENT_CONFIG"
# The control scripts' listener keeps its name. Nodes present the certificate; clients are anonymous.
tls="listener.security.protocol.map=CONTROLLER:SSL,PLAINTEXT:SSL
ssl.keystore.type=PEM
ssl.keystore.location=$files/node.pem
ssl.client.auth=requested
$trust"

measure() { # LABEL
  local control=$here/tidemark.sh flags
  read -ra flags <<< "${RUN_FLAGS:-}"
  export KAFKA_EXTRA_CONFIG=$tls TIDEMARK_EXTRA_CONFIG=$tls
  if [ "$1" = kafka ]; then control=$here/peer/kafka.sh; fi
  "$control" format combined3
  "$control" start combined3
  "$here/run.py" --ctl "$control" --label "$1" --only ready,warm,a,f --scale "$scale" --out "$files/lines.jsonl" "${flags[@]}" >&2
  "$control" clean
}
for ((round = 1; round <= rounds; round++)); do
  if ((round % 2)); then order=(kafka tidemark); else order=(tidemark kafka); fi
  for label in "${order[@]}"; do measure "$label"; done
done
"$here/security_targets.py" "$files/lines.jsonl"
