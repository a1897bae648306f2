# shellcheck shell=sh
# format.sh POD: with a clusterId, formats the pod's volume if it is empty. Without one, the server does that, and this
# leaves it the first users and the permission to form. Passwords go through a file, to stay out of the process list.
set -eu
umask 027
nodes=/etc/tidemark/nodes
volume=/var/lib/tidemark
data=$volume/data
token=$volume/first-start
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

record_start() { tidemark record-start "$(cat $api/namespace)" "$record" "${pod%-*}" "$1" --credentials $api; }

# may_start_cluster RECORD...: whether the empty volume may start a cluster, which any of those records forbids. The pod
# records its start with a token from its volume, and the token then becomes the permission, which formatting uses up.
# So the call can be repeated after a failure, but only from this volume.
may_start_cluster() {
  [ ! -f $permission ] || return 0
  for one in "$@"; do
    if [ -f "$one" ] && ! { [ "$one" = "$api/$record" ] && [ -s $token ]; }; then return 1; fi
  done
  can_record || return 0
  [ -s $token ] || { mkdir -p $data && cat /proc/sys/kernel/random/uuid > $token && sync $token $volume; } || exit
  output=$(record_start "$(cat $token)") || exit
  # The JVM may print too, as with -Xlog:gc.
  echo "$output" | grep -qx first || return 1
  { mv $token $permission && sync $data $volume; } || exit
}

anew="To give up the data and start a new cluster, uninstall the release, delete its volume claims, and install it again"

# A cluster may be older than its release, or than this chart. A node that has data must start even without the API.
if [ -f $data/meta.properties ] && [ ! -f $data/tidemark-joining ] && [ ! -f "$api/$record" ] &&
  grep -q '^process.roles=.*controller' "$nodes/$pod.properties" && can_record; then
  record_start with-data > /dev/null || echo "$pod starts all the same, and tries again at its next start."
fi

: > "$arguments"
if [ -f "$nodes/$pod.format" ]; then
  trap ': > "$arguments"' EXIT
  cat "$nodes/$pod.format" > "$arguments"
  if grep -q '^--initial-controllers' "$arguments"; then
    if [ ! -f $data/meta.properties ] && ! may_start_cluster "$api/$record"; then
      join=
      if grep -q '@.*@' "$arguments"; then join=', or set bootstrap=false to join the other controllers'; fi
      echo "tidemark: the volume of $pod is empty, but the pod has run before, so it starts no second cluster. Bring the volume back$join. $anew" >&2
      exit 1
    fi
    add_users
  fi
  tidemark format --config "$nodes/$pod.properties" "@$arguments"
elif grep -q "^tidemark.form=$pod\." "$nodes/$pod.properties"; then
  if [ ! -f $data/meta.properties ] || [ -f $data/tidemark-joining ]; then add_users; fi
  # Here the other pods record only a start with data, which proves that the cluster exists.
  if [ ! -f $data/meta.properties ] && ! may_start_cluster "$api"/*-started; then
    echo "The volume of $pod is empty, but the cluster has run before, so it can only join. If all volumes are missing, bring them back. $anew."
  fi
fi
