#!/bin/bash
set -e
. /usr/share/pyralog/changes.sh
. /usr/share/pyralog/bitnami.sh

if [[ $* == *"/run.sh"* ]]; then
  . /opt/bitnami/scripts/kafka-env.sh
  # The broker reads the variables itself, so only a user's own steps need the setup.
  if [[ $1 != /run.sh && $1 != /opt/bitnami/scripts/kafka/run.sh ]] || has_changed /run.sh ||
    has_changed /opt/bitnami/ || ! is_dir_empty "$KAFKA_INITSCRIPTS_DIR" || is_generated "$KAFKA_CONF_FILE"; then
    /opt/bitnami/scripts/kafka/setup.sh
  fi
fi
exec /usr/share/pyralog/run-command "$@"
