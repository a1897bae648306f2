#!/bin/sh
# pack.sh TARGET VERSION JAVA_HOME: packs the release directory TARGET/dist as TARGET/tidemark-VERSION.tar.gz. Then it adds
# a class archive for that JDK to the directory, which a checkout runs.
set -eu
target=$(CDPATH='' cd -- "$1" && pwd -P)
name=tidemark-$2
jdk=$3
cd "$target"
rm -f "$name.tar.gz" built dist/lib/*.aot

# Nothing of the building machine may reach the tarball: not its time, umask, user, locale or options.
unset GZIP TAR_OPTIONS
chmod -R u=rwX,go=rX,ug-s dist
TZ=UTC0 find dist -exec touch -t 202601010000 {} +
case $(tar --version) in
  bsdtar*) set -- -s ",^dist,$name," --uid 0 --gid 0 ;; # as on macOS
  *) set -- --transform "s,^dist,$name," --owner=0 --group=0 ;;
esac
find dist > "$name.list"
LC_ALL=C sort -o "$name.list" "$name.list"
# No pipe, which would hide a failure. The variable keeps macOS from adding ._ files.
COPYFILE_DISABLE=1 tar -c -f "$name.tar" --format=ustar --numeric-owner --no-recursion "$@" -T "$name.list"
gzip -n "$name.tar"
rm "$name.list"

# An archive fits only one JDK, and no two are equal, so it stays out of the tarball.
if [ "${TIDEMARK_ARCHIVE:-on}" != off ]; then
  JAVA_HOME=$jdk dist/bin/tidemark --make-archive || echo "pack: no class archive was made; 'dev' tries again" >&2
fi
touch built
