# shellcheck shell=bash
# Takes packages from another Debian release than this machine's, for a script that sources this file.

debian_sources() {
  # shellcheck disable=SC2016 # apt expands them
  apt-get indextargets --format 'deb $(REPO_URI) '"$1 main" 'Label: Debian' 'Identifier: Packages' 'Component: main' | sort -u
}

# unpack_debian RELEASE ARCHITECTURE DIRECTORY download|install PACKAGE...: 'install' adds the packages' dependencies.
# apt gets package lists of its own, so this machine's packages and dpkg's architectures stay as they are.
unpack_debian() (
  release=$1 architecture=$2 root=$3
  shift 3
  state=$(mktemp -d)
  trap 'rm -rf "$state"' EXIT
  mkdir -p "$state"/{lists/partial,archives/partial,no-parts} "$root"
  : >"$state/status"
  if [ -z "$(debian_sources "$release")" ] && [ "$(id -u)" = 0 ]; then
    apt-get update -q >/dev/null
  fi
  debian_sources "$release" >"$state/sources.list"
  if [ ! -s "$state/sources.list" ]; then
    echo "apt lists no Debian repository to take the packages of $release from; on Debian, run: apt-get update" >&2
    exit 1
  fi
  apt=(-qq -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "APT::Sandbox::User=$(id -un)"
    -o "Dir::Cache=$state" -o "Dir::State=$state" -o "Dir::State::status=$state/status"
    -o "Dir::Etc::SourceList=$state/sources.list" -o "Dir::Etc::SourceParts=$state/no-parts")
  apt-get "${apt[@]}" update
  (cd "$state/archives" && apt-get "${apt[@]}" --download-only --no-install-recommends "$@")
  for deb in "$state"/archives/*.deb; do dpkg-deb -x "$deb" "$root"; done
  [ -e "$root/lib" ] || ln -s usr/lib "$root/lib"
  # An absolute link would lead to this machine's files.
  while IFS= read -r -d '' link; do
    ln -sfnr "$root$(readlink "$link")" "$link"
  done < <(find "$root" -type l -lname '/*' -print0)
)
