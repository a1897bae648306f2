#!/bin/sh
# pack.sh TARGET VERSION JAVA_HOME: makes the class archive of the release directory TARGET/dist for that JDK, and packs the
# directory as TARGET/tidemark-VERSION.tar.gz.
set -eu
target=$(CDPATH='' cd -- "$1" && pwd -P)
name=tidemark-$2
# All files get one timestamp. The build is then reproducible, and the class archive, which checks the jars' times, stays valid.
stamp() {
  TZ=UTC0 find "$target/dist" -exec touch -t 202601010000 {} +
}
stamp
rm -f "$target/$name.tar.gz" "$target/built"
rm -f "$target"/dist/lib/*.jsa "$target"/dist/lib/*.aot
JAVA_HOME=$3 "$target/dist/bin/tidemark" --make-archive || echo "pack: the release has no class archive; it starts slower" >&2
rm -f "$target/dist/lib/archive.place"
stamp
cd "$target"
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
echo "$target/dist/lib" > "$target/dist/lib/archive.place"
touch "$target/built"
