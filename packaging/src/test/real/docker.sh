# shellcheck shell=bash
# bash docker.sh COMMAND...: inside isolate.sh, starts Docker with its Compose plugin, and runs the command beside it.
set -euo pipefail
mkdir -p "$HOME/.docker/cli-plugins"
ln -s "$TIDEMARK_CACHE/conda/bin/docker-compose" "$HOME/.docker/cli-plugins"
echo "{ \"deprecated-key-path\": \"$STATE/key.json\" }" > "$STATE/daemon.json"
dockerd --config-file "$STATE/daemon.json" --oom-score-adjust "$(cat /proc/self/oom_score_adj)" > /var/log/dockerd.log 2>&1 < /dev/null &
for _ in {1..60}; do
  if docker info > /dev/null 2>&1; then break; fi
  sleep 1
done
docker info > /dev/null || { tail /var/log/dockerd.log; exit 2; }
"$@"
