#!/bin/sh
exec "$(dirname "$0")/run" script compare.sh "$@"
