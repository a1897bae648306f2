#!/bin/sh
exec "$(dirname "$0")/run" script transactions.sh "$@"
