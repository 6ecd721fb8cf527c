#!/bin/bash
set -e
. /opt/bitnami/scripts/kafka-env.sh

export PYRALOG_GENERATED_FILE=$KAFKA_CONF_FILE
exec /usr/share/pyralog/run-command start "$@"
