#!/bin/bash
set -e
# This fails if the script runs twice.
mkdir /tmp/has-run
exec /etc/confluent/docker/run KAFKA_NUM_PARTITIONS=3
