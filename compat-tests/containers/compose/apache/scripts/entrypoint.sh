#!/bin/bash
set -e
# This fails if the script runs twice.
mkdir /tmp/has-run
export KAFKA_NUM_PARTITIONS=3
exec /__cacert_entrypoint.sh /etc/kafka/docker/run
