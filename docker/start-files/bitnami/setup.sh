#!/bin/bash
set -e
. /usr/share/pyralog/bitnami.sh
. /opt/bitnami/scripts/kafka-env.sh

kafka_initialize
kafka_custom_init_scripts
