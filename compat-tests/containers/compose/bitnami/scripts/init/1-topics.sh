#!/bin/bash
set -e
# This fails if the script runs twice.
mkdir /tmp/has-run
(
  wait-for-port --timeout 60 9092
  "$KAFKA_HOME/bin/kafka-topics.sh" --bootstrap-server localhost:9092 --create --topic balances --partitions 6 --config cleanup.policy=compact
) &
