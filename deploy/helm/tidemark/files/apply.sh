# shellcheck shell=sh
# Applies apply.file with these options, once enough pods serve for its topics.
enough_serve() {
  [ "$(tidemark broker list 2> /dev/null | grep -c ' serves ')" -ge "$REPLICAS" ]
}

within 240 enough_serve || echo "Not all $REPLICAS pods serve."
# During a rolling update, any call can fail.
within 30 tidemark apply /etc/tidemark/job/cluster.yaml "$@" || fail "apply.file was not applied; correct it, and upgrade again"
