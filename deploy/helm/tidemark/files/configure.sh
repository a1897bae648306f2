# shellcheck shell=sh
# Writes the pod's configs, and waits while the pod is in maintenance. The configs that an upgrade can change come from
# the pod's own revision, so they do not reach a pod that was not updated.
set -eu
umask 027
cluster=/etc/tidemark/cluster
nodes=/etc/tidemark/nodes
place=$cluster/$POD_NAME.properties
own=$nodes/$POD_NAME.properties
id=${POD_NAME##*-}

if [ ! -f "$place" ]; then
  echo "tidemark: $POD_NAME has no configs; change replicas with 'helm upgrade', not with 'kubectl scale'" >&2
  exit 1
fi

value() { sed -n "s/^$1=//p" "$place"; }

listeners=$(value listeners)
advertised=$(value advertised.listeners)
if [ -n "${EXTERNAL_TYPE:-}" ]; then
  host=$(echo "${EXTERNAL_HOST:-$NODE_IP}" | sed "s/{id}/$id/g; s/.*:.*/[&]/")
  port=9092
  [ "$EXTERNAL_TYPE" != NodePort ] || port=$((FIRST_NODE_PORT + id))
  listeners=$listeners,EXTERNAL://:9095
  advertised=$advertised,EXTERNAL://$host:$port
fi
rack=
# With flags such as -Xlog:gc, the JVM would print into the label.
[ -z "${RACK_LABEL:-}" ] || rack=$(TIDEMARK_JVM_OPTS='' JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' tidemark node-label "$NODE_NAME" "$RACK_LABEL" --credentials /etc/tidemark/api)

{
  grep -E '^(node\.id|process\.roles|controller\.quorum\.bootstrap\.servers|tidemark\.(form|join))=' "$place"
  echo "listeners=$listeners"
  echo "advertised.listeners=$advertised"
  [ -z "$rack" ] || echo "broker.rack=$rack"
  cat /etc/tidemark/revision/configs
} > "$own"

# Kubernetes gives the newest revision to any pod that it recreates, even while that revision has stopped the last pod.
# So the other pods keep their last valid configs.
valid=/var/lib/tidemark/last-valid.properties
status=0
if [ -s "$valid" ] && [ "$(cat "$valid")" != "$(cat "$own")" ]; then
  tidemark server --check --config "$own" || status=$?
fi
if [ "$status" = 0 ]; then
  { cp "$own" "$valid.new" && mv "$valid.new" "$valid"; } || echo "$valid stays as it is." # the volume may be full
elif [ "$status" = 78 ] && [ -f "$cluster/${POD_NAME%-*}-$((id + 1)).properties" ]; then
  echo "$POD_NAME starts with its last valid configs. Correct the values and upgrade, or roll back."
  cat "$valid" > "$own"
fi
ln -sf "$POD_NAME.properties" "$nodes/server.properties"
{
  echo "bootstrap.servers=$(value controller.quorum.bootstrap.servers | sed 's/:9093/:9094/g')"
  echo security.protocol=SSL
  grep -E '^(ssl\.|config\.providers)' "$own" || :
} > "$nodes/client.properties"

trap 'exit 1' TERM
[ ! -f "$cluster/$POD_NAME.maintenance" ] || echo "$POD_NAME is in maintenance, and starts no node until that ends."
while [ -f "$cluster/$POD_NAME.maintenance" ]; do sleep 1; done
rm -f "$nodes/$POD_NAME.format"
[ ! -f "$cluster/$POD_NAME.format" ] || cat "$cluster/$POD_NAME.format" > "$nodes/$POD_NAME.format"
