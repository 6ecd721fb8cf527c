#!/bin/bash
set -e
# This fails if the script runs twice.
mkdir /tmp/has-run
set -u
for library in liblog libbitnami libkafka kafka-env; do . "/opt/bitnami/scripts/$library.sh"; done
info "Setting up"
/opt/bitnami/scripts/kafka/setup.sh
kafka_server_conf_set num.partitions 3
exec "$@"
