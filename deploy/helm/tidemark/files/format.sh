# shellcheck shell=sh
# format.sh POD: formats the pod's volume if it is empty. Passwords go through a file, to stay out of the process list.
set -eu
umask 027
nodes=/etc/tidemark/nodes
arguments=$(mktemp)
trap 'rm -f "$arguments"' EXIT

cat "$nodes/$1.format" > "$arguments"
if grep -q '^--initial-controllers' "$arguments"; then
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
fi
tidemark format --config "$nodes/$1.properties" "@$arguments"
