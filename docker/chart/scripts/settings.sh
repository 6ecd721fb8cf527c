# shellcheck shell=bash
# Writes the files from which the broker and the commands in its pod take their credentials.

# require_password USER
require_password() {
  [ -s "/etc/pyralog/passwords/$1" ] || { echo "The Secret of sasl.existingSecret needs the key $1" >&2; return 1; }
}

# jaas_password USER: prints the password as a string of a JAAS line.
jaas_password() {
  require_password "$1" || return
  printf '"%s"' "$(sed 's/\r$//; s/["\\]/\\&/g' "/etc/pyralog/passwords/$1")"
}

# write_settings ARGUMENT...: takes the arguments of the broker.
write_settings() {
  local argument broker admin package=org.apache.kafka.common.security
  for argument; do
    [[ $argument == --override=* ]] || continue
    argument=${argument#--override=}
    argument=${argument//'\'/'\\'}
    argument=${argument//$'\r'/'\r'}
    printf '%s\n' "${argument//$'\n'/'\n'}"
  done >"$PYRALOG_BROKER_CONFIG"
  [ -d /etc/pyralog/passwords ] || return 0
  broker=$(jaas_password broker)
  admin=$(jaas_password admin)
  echo "$package.scram.ScramLoginModule required username=broker password=$broker;" >/run/pyralog/broker.jaas
  echo "$package.plain.PlainLoginModule required username=admin password=$admin user_admin=$admin;" >/run/pyralog/admin.jaas
}
