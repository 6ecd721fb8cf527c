#!/bin/bash
# The paths of Bitnami's image.
: "${BITNAMI_ROOT_DIR:=/opt/bitnami}" "${BITNAMI_VOLUME_DIR:=/bitnami}"
: "${KAFKA_HOME:=/opt/bitnami/kafka}" "${KAFKA_BASE_DIR:=/opt/bitnami/kafka}" "${KAFKA_LOG_DIR:=/opt/bitnami/kafka/logs}"
: "${KAFKA_CONF_DIR:=/opt/bitnami/kafka/config}" "${KAFKA_CERTS_DIR:=/opt/bitnami/kafka/config/certs}"
: "${KAFKA_CONF_FILE:=/opt/bitnami/kafka/config/server.properties}"
: "${KAFKA_VOLUME_DIR:=/bitnami/kafka}" "${KAFKA_DATA_DIR:=/bitnami/kafka/data}"
: "${KAFKA_MOUNTED_CONF_DIR:=/bitnami/kafka/config}" "${KAFKA_INITSCRIPTS_DIR:=/docker-entrypoint-initdb.d}"
: "${KAFKA_DAEMON_USER:=kafka}" "${KAFKA_DAEMON_GROUP:=kafka}"

# The broker ignores these values (src/config/environment/bitnami-paths.ts). The others are not exported, because it would
# take them for a setting or for a sign of this image.
export KAFKA_HOME KAFKA_BASE_DIR KAFKA_CONF_DIR KAFKA_CERTS_DIR KAFKA_CONF_FILE KAFKA_VOLUME_DIR KAFKA_DATA_DIR \
  KAFKA_MOUNTED_CONF_DIR KAFKA_INITSCRIPTS_DIR KAFKA_DAEMON_USER KAFKA_DAEMON_GROUP
