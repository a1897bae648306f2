# shellcheck shell=sh
# Refuses an upgrade that cannot work, before anything changes. It compares the new configs with those in the release's
# ConfigMap, which is still the old one, so it needs no access to the Kubernetes API.
new=/etc/tidemark/job/server.properties
running=/etc/tidemark/running
old=$running/$NAME-0.properties

if [ ! -f "$old" ]; then
  echo "The release is new, so there is nothing to protect."
  exit
fi

report="The image is too old to check the configs."
! tidemark server --help | grep -q -e --check || report=$(tidemark server --check --config "$new" 2>&1) ||
  fail "${report#tidemark: } The pods could not start with these values, so nothing was changed. If this upgrade also adds a file that they need, add --no-hooks"
echo "$report"

# A node only warns of these, where nobody looks. Those that the release already has stay allowed.
for key in $(echo "$report" | sed -n 's/^Warning: Unknown key \([A-Za-z0-9_.-]*[A-Za-z0-9]\).*/\1/p'); do
  grep -q "^$key=" "$old" || fail "the pods would ignore $key, so nothing was changed; correct it in config"
done

value() { sed -n "s/^$1=//p" "$2"; }
protocol() { value listener.security.protocol.map "$1" | sed 's/.*NODES:\([A-Z]*\).*/\1/'; }
runs() { getent hosts "$NAME.$NAMESPACE.svc.$CLUSTER_DOMAIN" > /dev/null; }

host=$(value controller.quorum.bootstrap.servers "$old" | cut -d : -f 1)
if ! runs && getent hosts "${host#*.}" > /dev/null; then
  fail "the pods have names such as $host, and none in $CLUSTER_DOMAIN; correct clusterDomain"
fi

if [ "$(protocol "$old")" != "$(protocol "$new")" ] && runs; then
  fail "pods with and without TLS cannot form one cluster, so all must stop for this change. Their volumes stay." \
    "Run 'kubectl -n $NAMESPACE delete statefulset $NAME --cascade=foreground', and upgrade again"
fi

# Only a subject that has worked is protected, since keytool spells unusual ones in its own way.
if [ -f /etc/tidemark/tls/tls.crt ] && ! grep -q -e principal.mapping.rules -e principal.builder.class "$new"; then
  subject=$(keytool -J-Duser.language=en -printcert -file /etc/tidemark/tls/tls.crt | sed -n 's/^Owner: //p' | head -n 1 | sed 's/, /,/g')
  is_super_user() { value super.users "$1" | tr ';' '\n' | grep -qxF "User:$subject"; }
  if is_super_user "$old" && ! is_super_user "$new"; then
    fail "the pods' certificate would no longer be a super user, and they would reject each other, so nothing was changed; set tls.subject to $subject"
  fi
fi

# The configs name only the controllers that have a pod.
before=$(value controller.quorum.bootstrap.servers "$old" | tr , '\n' | wc -l)
if [ "$CONTROLLERS" -lt "$before" ] && [ "$CONTROLLERS" -lt "$REPLICAS" ]; then
  fail "$NAME-$CONTROLLERS is a controller, and would lose that role while it may be a voter; keep controllers at $before or more"
fi
if [ "$FORMATS_VOTERS" = true ] && [ "$CONTROLLERS" -ne "$before" ]; then
  fail "with bootstrap=true, the new controllers would start a cluster of their own; set bootstrap=false. A trial is for a new release only"
fi

# A cluster that has drifted from an unchanged file must not block an urgent upgrade.
if [ -f /etc/tidemark/job/cluster.yaml ] && ! grep -qs "$FILE_CHECKSUM" "$running/file-checksum" && runs && tidemark quorum > /dev/null 2>&1; then
  tidemark apply /etc/tidemark/job/cluster.yaml --dry-run "$@" ||
    fail "apply.file cannot be applied, so nothing was changed. Make the file match the cluster, or upgrade without it. If a change is meant to drop records, add --allow-data-loss to apply.args for this one upgrade"
fi
