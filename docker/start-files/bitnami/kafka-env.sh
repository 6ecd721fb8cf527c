#!/bin/bash
# The paths of Bitnami's image, for the script that sources this. They are not exported, because the broker would take
# them for settings.
: "${BITNAMI_ROOT_DIR:=/opt/bitnami}" "${BITNAMI_VOLUME_DIR:=/bitnami}"
: "${KAFKA_HOME:=/opt/bitnami/kafka}" "${KAFKA_BASE_DIR:=/opt/bitnami/kafka}" "${KAFKA_LOG_DIR:=/opt/bitnami/kafka/logs}"
: "${KAFKA_CONF_DIR:=/opt/bitnami/kafka/config}" "${KAFKA_CERTS_DIR:=/opt/bitnami/kafka/config/certs}"
: "${KAFKA_CONF_FILE:=/opt/bitnami/kafka/config/server.properties}"
: "${KAFKA_VOLUME_DIR:=/bitnami/kafka}" "${KAFKA_DATA_DIR:=/bitnami/kafka/data}"
: "${KAFKA_MOUNTED_CONF_DIR:=/bitnami/kafka/config}" "${KAFKA_INITSCRIPTS_DIR:=/docker-entrypoint-initdb.d}"
: "${KAFKA_DAEMON_USER:=kafka}" "${KAFKA_DAEMON_GROUP:=kafka}"
