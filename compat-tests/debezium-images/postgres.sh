# Creates the database of an empty volume, runs the mounted SQL files, and then runs the container's command.
set -eu
if [[ ! -e $PGDATA/PG_VERSION ]]; then
  initdb --auth-host=scram-sha-256 --auth-local=trust --encoding=UTF8 --pwfile=<(echo "$POSTGRES_PASSWORD")
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  pg_ctl start --options='-c listen_addresses='
  cat /docker-entrypoint-initdb.d/*.sql | psql --set=ON_ERROR_STOP=1
  pg_ctl stop
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
fi
exec "$@"
