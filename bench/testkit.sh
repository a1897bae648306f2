#!/usr/bin/env bash
# Measures the testkit on this machine and prints each of its bars as PASS or FAIL with its figures.
#
#   bench/testkit.sh [-n]
#     -n   build and fetch nothing: measure what an earlier run has built
#
# Needs Linux, python3, a JDK and Maven (which fetches spring-kafka-test once). After the build it takes a minute
# or two, in which the machine should do nothing else. Exit 0: all bars pass; 1: one fails or was not measured; 2: usage.
set -euo pipefail
case $* in '' | -n) ;; *) sed -n '2,8p' "${BASH_SOURCE[0]}"; exit 2 ;; esac
cd "$(dirname "${BASH_SOURCE[0]}")/.."
if [ $# = 0 ]; then
  mvn -B -q package -DskipTests -pl testkit -am >&2
  mvn -B -q -f bench/testkit/pom.xml dependency:build-classpath -Dmdep.outputFile=target/classpath >&2
fi
exec python3 bench/testkit/bars.py
