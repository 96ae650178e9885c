#!/bin/sh
# Runs PostgreSQL in the foreground, with its data in the service's state directory. The arguments are passed on to it.
set -e
# PostgreSQL does not run as root, so it gets a user namespace in which root has another id.
[ "$(id -u)" != 0 ] || exec unshare --map-user=nobody sh "$0" "$@"
PATH="$PATH:$(pg_config --bindir)"
export PGDATA="$ORDEAL_STATE_DIR/data"
if [ ! -d "$PGDATA" ]; then
  initdb --username postgres --auth trust
  echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
  sync "$PGDATA/pg_hba.conf"
fi
exec postgres -h '*' -k '' "$@"
