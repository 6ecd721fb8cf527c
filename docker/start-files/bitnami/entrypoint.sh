#!/bin/bash
set -e
. /usr/share/pyralog/changes.sh
. /usr/share/pyralog/bitnami.sh

if [[ $* == *"/run.sh"* ]]; then
  . /opt/bitnami/scripts/kafka-env.sh
  # The image's own run.sh reads the variables itself, so only a user's own steps need the setup.
  is_optional=true
  if has_changed /run.sh || has_changed /opt/bitnami/scripts/kafka/run.sh; then is_optional=false; fi
  if [[ $1 != /run.sh && $1 != /opt/bitnami/scripts/kafka/run.sh ]] || ! $is_optional || has_changed /opt/bitnami/ ||
    ! is_dir_empty "$KAFKA_INITSCRIPTS_DIR" || is_generated "$KAFKA_CONF_FILE"; then
    PYRALOG_GENERATED_OPTIONAL=$is_optional /opt/bitnami/scripts/kafka/setup.sh
  fi
fi
exec /usr/share/pyralog/run-command "$@"
