# shellcheck shell=sh
# format.sh POD: with a clusterId, formats the pod's volume if it is empty. Without one, the server does that, and this
# leaves it the first users and the permission to form. Passwords go through a file, to stay out of the process list.
set -eu
umask 027
nodes=/etc/tidemark/nodes
data=/var/lib/tidemark/data
arguments=/tmp/arguments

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

is_new_release() {
  deadline=/etc/tidemark/cluster/new-until
  [ -f "$deadline" ] && [ "$(date +%s)" -lt "$(cat "$deadline")" ]
}

: > "$arguments"
if [ -f "$nodes/$1.format" ]; then
  trap ': > "$arguments"' EXIT
  cat "$nodes/$1.format" > "$arguments"
  if grep -q '^--initial-controllers' "$arguments"; then
    if [ ! -f "$data/meta.properties" ] && ! is_new_release; then
      echo "tidemark: the volume of $1 is empty, and only a new release starts a cluster. Bring the volume back, or set bootstrap=false to join the other controllers. For a new cluster, uninstall the release and install it again" >&2
      exit 1
    fi
    add_users
  fi
  tidemark format --config "$nodes/$1.properties" "@$arguments"
elif grep -q "^tidemark.form=$1\." "$nodes/$1.properties"; then
  if [ ! -f "$data/meta.properties" ] || [ -f "$data/tidemark-joining" ]; then add_users; fi
  if [ ! -f "$data/meta.properties" ]; then
    if ! is_new_release; then
      echo "The volume of $1 is empty, so it can only join. For a new cluster, uninstall the release and install it again."
    elif tidemark --help | grep -q allow-new-cluster; then # image.tag may name a release that needs no permission
      tidemark allow-new-cluster --config "$nodes/$1.properties"
    fi
  fi
fi
