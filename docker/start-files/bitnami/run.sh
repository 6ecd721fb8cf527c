#!/bin/bash
set -e
. /opt/bitnami/scripts/kafka-env.sh

if [ -z "${PYRALOG_UNEDITED_SUM-}" ] || [ "$PYRALOG_UNEDITED_SUM" != "$(md5sum <"$KAFKA_CONF_FILE")" ]; then
  export PYRALOG_GENERATED_FILE="$KAFKA_CONF_FILE"
fi
exec /usr/share/pyralog/run-command start "$@"
