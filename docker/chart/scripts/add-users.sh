# shellcheck shell=bash
# Applies sasl.users. It takes the arguments of the brokers, and connects as the commands in their pods do.
set -euo pipefail
. /etc/pyralog/scripts/settings.sh
write_settings "$@"

# retry COMMAND...: without `helm --wait`, the brokers may still be restarting.
retry() {
  local end=$((SECONDS + 180))
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 3
  done
}

add_or_change() {
  local options=("$1" --password-file "/etc/pyralog/passwords/$1")
  pyralog user password "${options[@]}" 2>/dev/null || pyralog user add "${options[@]}"
}

set_password() {
  require_password "$1"
  retry add_or_change "$1"
}

until pyralog user list >/dev/null; do sleep 3; done
. /etc/pyralog/scripts/declared-users.sh
