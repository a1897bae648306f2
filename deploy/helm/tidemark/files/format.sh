# shellcheck shell=sh
# format.sh POD: with a clusterId, formats the pod's volume if it is empty. Without one, the server does that, and this
# leaves it the first users and the permission to form. Passwords go through a file, to stay out of the process list.
set -eu
umask 027
nodes=/etc/tidemark/nodes
data=/var/lib/tidemark/data
permission=$data/tidemark-allow-new-cluster
arguments=/tmp/arguments
api=/etc/tidemark/api
pod=$1
record=$pod-started

add_users() {
  for file in /etc/tidemark/scram/*; do
    [ -f "$file" ] || continue
    user=${file##*/}
    password=$(cat "$file")
    case $password in
      '' | *\"* | *[[:cntrl:]]*)
        echo "tidemark: the password of $user is empty, or has a double quote or a control character; change the secret" >&2
        exit 1 ;;
    esac
    printf 'SCRAM-SHA-512=[name=%s,password="%s"]\n' "$user" "$password" |
      sed 's/[\\"]/\\&/g; s/.*/--add-scram "&"/' >> "$arguments"
  done
}

# image.tag may name a release before 0.5, which cannot record a start and takes no permission.
can_record() {
  commands=$(tidemark --help) || exit
  echo "$commands" | grep -q allow-new-cluster
}

record_start() { tidemark record-start "$(cat $api/namespace)" "$record" "${pod%-*}" --credentials $api; }

# Whether the empty volume may start a cluster. Only the pod's first start in this release may, and it keeps the
# permission on the volume until formatting uses it up. The record comes first, so no failure leaves two permissions.
may_start_cluster() {
  [ ! -f $permission ] || return 0
  [ ! -f "$api/$record" ] || return 1
  can_record || return 0
  mkdir -p $data || exit
  start=$(record_start) || exit
  [ "$start" = first ] || return 1
  { touch $permission && sync $permission $data $data/..; } || exit
}

anew="To give up the data and start a new cluster, uninstall the release and install it again"

# A cluster may be older than its release, or than this chart. A node that has data must start even without the API.
if [ -f $data/meta.properties ] && [ ! -f "$api/$record" ] && grep -q '^process.roles=.*controller' "$nodes/$pod.properties" && can_record; then
  record_start > /dev/null || echo "$pod starts all the same, and tries again at its next start."
fi

: > "$arguments"
if [ -f "$nodes/$pod.format" ]; then
  trap ': > "$arguments"' EXIT
  cat "$nodes/$pod.format" > "$arguments"
  if grep -q '^--initial-controllers' "$arguments"; then
    if [ ! -f $data/meta.properties ] && ! may_start_cluster; then
      echo "tidemark: the volume of $pod is empty, but the pod has run before, so it starts no second cluster. Bring the volume back, or set bootstrap=false to join the other controllers. $anew" >&2
      exit 1
    fi
    add_users
  fi
  tidemark format --config "$nodes/$pod.properties" "@$arguments"
elif grep -q "^tidemark.form=$pod\." "$nodes/$pod.properties"; then
  if [ ! -f $data/meta.properties ] || [ -f $data/tidemark-joining ]; then add_users; fi
  if [ ! -f $data/meta.properties ] && ! may_start_cluster; then
    echo "The volume of $pod is empty, but the pod has run before, so it can only join. If all volumes are missing, bring them back. $anew."
  fi
fi
