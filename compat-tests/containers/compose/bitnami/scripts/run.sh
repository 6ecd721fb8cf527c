#!/bin/bash
set -e
# This fails if the script runs twice.
mkdir /tmp/has-run
. /opt/bitnami/scripts/kafka-env.sh
exec "$KAFKA_HOME/bin/kafka-server-start.sh" "$KAFKA_CONF_FILE" --override num.partitions=3
