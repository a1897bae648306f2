# shellcheck shell=sh
# scale.sh retire|balance: the hooks before and after an upgrade to $REPLICAS pods. They ask the cluster what is left
# to do, so they can be repeated, and need neither the earlier values nor the Kubernetes API.
start_timeout_s=1800 # as long as the startup probe waits

list_brokers() {
  brokers=$(tidemark broker list)
}

# pods CONDITION: the ids of the listed pods that meet it. A rack may have spaces, so the columns vary.
pods() {
  echo "$brokers" | awk -v name="$NAME" 'index($2, name "-" $1 ".") == 1 {
    for (column = NF - 4; column > 3 && $column !~ /^(serves|fenced|unknown)$/; column--) continue
    id = $1; state = $column; replicas = $(column + 2); lagging = $(column + 3)
    if ('"$1"') print id
  }' | xargs
}

# in_sync COUNT: whether the first pods are. The list cannot tell a lagging replica from one that a move is adding.
in_sync() {
  behind=$(pods "id < $1 && state != \"serves\"")
  [ -z "$behind" ] || return 1
  behind=$(pods "id < $1 && lagging > 0")
  [ -z "$behind" ] || [ -n "$(tidemark topic moves 2> /dev/null)" ]
}

now_in_sync() {
  list_brokers && in_sync "$1"
}

# Other pods may be down: waiting for a whole rolling update could outlast Helm's timeout.
new_pods_serve() {
  list_brokers && [ "$(pods "id < $REPLICAS && (state == \"serves\" || replicas > 0)" | wc -w)" -eq "$REPLICAS" ]
}

retire() {
  list_brokers || brokers=
  leaving=$(pods "id >= $REPLICAS")
  if [ -z "$(pods 'state == "serves"')" ]; then
    if [ -n "$leaving" ] || getent hosts "$FIRST_LEAVING_HOST" > /dev/null; then
      fail "no pod can be retired while the cluster is down; repair it first, without lowering replicas"
    fi
    echo "The cluster is down or new, so the upgrade proceeds."
    return
  fi

  # Kubernetes restarts the last pod first, whatever state the others are in. So only that one may be down.
  staying=$(pods "id < $REPLICAS")
  last=${staying##* }
  if [ "$REQUIRE_IN_SYNC" = true ] && ! in_sync "$last" && ! within "$SYNC_TIMEOUT_S" now_in_sync "$last"; then
    fail "restarting a pod could cost the quorum or min ISR while these are down or not in sync: $behind." \
      "Wait for them. If this change repairs them, add --set hooks.requireInSync=false to an upgrade, or --no-hooks to a rollback"
  fi

  [ -n "$leaving" ] || return 0
  quorum=$(tidemark quorum)
  for id in $leaving; do
    if echo "$quorum" | grep -Eq "^$id +(voter|active) "; then
      fail "$NAME-$id is a voter; keep it, or run 'tidemark broker retire $leaving' first to accept a smaller quorum"
    fi
  done
  # shellcheck disable=SC2086
  tidemark broker retire $leaving ${THROTTLE:+"--throttle=$THROTTLE"}
}

# The serving pods with at most half of the average number of replicas. Internal topics reach new pods by themselves.
find_underused() {
  directories=$(tidemark log-dirs) || return 1
  underused=$(echo "$directories" | awk -v pods="$REPLICAS" '
    /^broker / { id = $2; count[id] += 0; serving++ }
    /^ / && $1 ~ /-[0-9]+$/ && $1 !~ /^__/ { count[id]++; total++ }
    END { for (id = 0; id < pods; id++) if ((id in count) && 2 * count[id] * serving <= total) print id }')
}

# Only empty volumes get them at their start, so a cluster that ran without logins has no users, and no ACLs either.
add_first_users() {
  [ -f /tmp/adding ] || access=$(tidemark user list --format json && tidemark acl list --format json) || return 1
  case $access in *SCRAM* | *User:*) return ;; esac
  : > /tmp/adding
  for file in /etc/tidemark/scram/*; do
    [ ! -f "$file" ] || tidemark user set --mechanism SCRAM-SHA-512 --password-file "$file" -- "${file##*/}" || return 1
  done
}

balance() {
  within "$start_timeout_s" new_pods_serve || fail "not all $REPLICAS pods have started; see their logs, and upgrade again"
  # A rolling update may be under way, so any call can fail.
  [ ! -d /etc/tidemark/scram ] || within 60 add_first_users || fail "the first users could not be created"
  within 60 find_underused
  needed=false
  for id in $underused; do
    configs=$(within 60 tidemark config describe --broker "$id")
    case $configs in
      *tidemark.retired=true*) within 60 tidemark config unset --broker "$id" cordoned.log.dirs tidemark.retired ;;
      *'cordoned.log.dirs=*'*)
        echo "$NAME-$id stays drained until 'tidemark config unset --broker $id cordoned.log.dirs'."
        continue ;;
    esac
    needed=true
  done
  if $needed; then
    within "$start_timeout_s" start_moves || fail "the pods are not balanced; upgrade again when all are in sync"
  fi
}

start_moves() {
  now_in_sync "$REPLICAS" && tidemark balance ${THROTTLE:+"--throttle=$THROTTLE"}
}

"$1"
