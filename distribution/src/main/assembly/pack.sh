#!/bin/sh
# pack.sh TARGET VERSION: packs the release directory TARGET/dist as TARGET/tidemark-VERSION.tar.gz.
set -eu
target=$(CDPATH='' cd -- "$1" && pwd -P)
name=tidemark-$2
cd "$target"
rm -f "$name.tar.gz" built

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
touch built
