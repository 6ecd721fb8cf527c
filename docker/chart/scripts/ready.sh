# shellcheck shell=bash
# ready.sh ADMIN_URL STATE_PORT [CA_FILE]: the readiness probe, which is /syncz unless the pod is replacing a generation.
# Kubernetes replaces the next pod only once this one is ready, and this one cannot catch up before that. It therefore
# counts as ready once its broker has accepted the new settings. Until then, the other pods keep running.
admin_url=$1 state_port=$2 ca_file=${3-}
. "${0%/*}/generation.sh"

fail() { echo "$*"; exit 1; }

# The port does not speak HTTP, so only the handshake counts. Its duration is 0 unless it has succeeded.
check_certificate() {
  local result
  result=$(curl -sS --noproxy '*' --max-time 3 --connect-to ::localhost: --cacert "$ca_file" -o /dev/null \
    -w '\nhandshake=%{time_appconnect}' "https://$CONTROLLER_ADDRESS" 2>&1)
  grep -q '^handshake=[0.]*[1-9]' <<<"$result" ||
    fail "The other brokers could not connect to this one: $(grep -m 1 ^curl: <<<"$result")"
}

if [ -e "$replacing_file" ]; then
  # shellcheck disable=SC2046
  if are_current $(seq 0 $((POD_INDEX - 1))); then
    end_replacing
  else
    grep -qs ^replacing "$state_file" && nc -z -w 2 localhost "$state_port" && exit 0
    nc -z -w 2 localhost "${CONTROLLER_ADDRESS##*:}" 2>/dev/null || fail 'The broker has not started'
    [ -z "$ca_file" ] || check_certificate
    [ -e "$state_file" ] || announce "replacing $GENERATION"
    serve_state "$state_port"
    exit
  fi
fi
exec curl -sSk --fail-with-body --noproxy '*' --max-time 5 "$admin_url/syncz"
