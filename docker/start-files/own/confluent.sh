# shellcheck shell=bash
# The beginning of Confluent's run. Scripts edit that file with sed, so each step has just one line there.
. /usr/share/pyralog/arguments.sh
. /etc/confluent/docker/configureDefaults
. /usr/share/pyralog/changes.sh

# The image's own launch reads the variables itself, so only a user's own steps need the properties file. Testcontainers
# empties the step of the checks.
if ! has_changed /etc/confluent/docker/run && ! has_changed /etc/confluent/docker/launch; then
  has_changed /etc/confluent/docker/configure: || is_generated /etc/kafka/kafka.properties ||
    { has_changed /etc/confluent/docker/ensure && grep -q '[^[:space:]]' /etc/confluent/docker/ensure; } ||
    exec /etc/confluent/docker/launch "$@"
  export PYRALOG_GENERATED_OPTIONAL=true
fi
