# shellcheck shell=bash
# Times the stages of a script that sources this file, and prints a summary when it exits.

stage_times=()
stage_log=$(mktemp)
# A JVM exits normally on Ctrl-C, after which the shell would go on with the next stage.
trap 'exit 130' INT

minutes() {
  printf '%2d:%02d' $(($1 / 60)) $(($1 % 60))
}

# record NAME START STATUS: adds a stage that ends now to the summary, and returns its status.
record() {
  local verdict=''
  [ "$3" = 0 ] || verdict=' FAILED'
  stage_times+=("$(minutes $((SECONDS - $2)))  $1$verdict")
  echo "== ${stage_times[*]: -1}"
  return "$3"
}

# stage NAME COMMAND...
stage() {
  local name=$1 start=$SECONDS status=0
  shift
  echo "== $name"
  "$@" 2>&1 | tee -a "$stage_log" || status=$?
  record "$name" "$start" "$status"
}

# A failed test of real processes prints its nodes' logs after its cause, so the end of the output would not show it.
print_failures() {
  awk '/ <<< (FAILURE|ERROR)!$/ && failures++ < 5 { left = 12; sub(/^\[ERROR\]/, "== Failed:") }
    left > 0 { left--; print substr($0, 1, 400) }' "$stage_log"
}

print_summary() {
  echo "== The slowest test classes, in seconds"
  sed -n 's/.*Tests run:.* Time elapsed: \([0-9]*\)[.,0-9]* s .*-- in \(.*\)/\1 \2/p' "$stage_log" |
    sort -rn | awk 'NR <= 10 { printf "%5d  %s\n", $1, $2 }'
  print_failures
  rm -f "$stage_log"
  echo "== Stages, in minutes"
  printf '%s\n' ${stage_times[@]+"${stage_times[@]}"} "$(minutes "$SECONDS")  in all"
}
