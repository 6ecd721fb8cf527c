#!/bin/bash
set -e
. /usr/share/pyralog/changes.sh
. /usr/share/pyralog/bitnami.sh

if [[ $* == *"/run.sh"* ]]; then
  . /opt/bitnami/scripts/kafka-env.sh
  run=/opt/bitnami/scripts/kafka/run.sh
  # The image's own run.sh reads the variables itself, so only a user's own steps need the setup.
  is_optional=true
  if has_changed /run.sh || has_changed $run; then is_optional=false; fi
  setup() { PYRALOG_GENERATED_OPTIONAL=$is_optional /opt/bitnami/scripts/kafka/setup.sh; }
  # That also holds if the command calls the setup before that run.sh.
  if [[ " $*" == *[\ \;]/run.sh* || $* == *$run* ]]; then export PYRALOG_GENERATED_OPTIONAL=$is_optional; fi
  if ! $is_optional || has_changed /opt/bitnami/ || ! is_dir_empty "$KAFKA_INITSCRIPTS_DIR"; then
    setup
  elif [[ $1 != /run.sh && $1 != "$run" ]] || is_generated "$KAFKA_CONF_FILE"; then
    setup
    # The command may still export variables. The file must not override them unless the command also changes it.
    if is_generated "$KAFKA_CONF_FILE"; then
      PYRALOG_UNEDITED_SUM=$(md5sum <"$KAFKA_CONF_FILE")
      export PYRALOG_UNEDITED_SUM
    fi
  fi
fi
exec /usr/share/pyralog/run-command "$@"
