# shellcheck shell=sh
# Runs one command, such as a backup.
exec tidemark "$@"
