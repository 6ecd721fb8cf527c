# shellcheck shell=bash
# pre-stop.sh ADMIN_URL PEERS_SERVICE CLUSTER_DOMAIN STATE_PORT: keeps the broker of a deleted pod running while the
# cluster needs it. The caller limits the time.
admin_url=$1 peers_service=$2 cluster_domain=$3 state_port=$4
. "${0%/*}/generation.sh"
pause_seconds=$(<"${0%/*}/pauseSeconds")

# Kubernetes discards the output of a hook, so this writes to the broker's log.
log() { echo "preStop: $*" >/proc/1/fd/2; }

get() { curl -fsk --noproxy '*' --max-time "$@"; }

is_serving() { get 5 "$admin_url/readyz" >/dev/null; }

# This is curl's exit code for a refused connection.
is_loading() { is_serving; (($? == 7)); }

# state_of ADDRESS: prints what a deleted pod announces, or `staying` for another pod whose broker runs, ready or not.
state_of() {
  local host=$1
  [[ $host != *:* ]] || host=[$host]
  get 2 "http://$host:$state_port" || { nc -z -w 2 "$1" "${CONTROLLER_ADDRESS##*:}" 2>/dev/null && echo staying; }
}

# The Service is missing after an uninstallation, and with restarts.force.
other_states() {
  for address in $(addresses_of "$peers_service.svc.$cluster_domain"); do state_of "$address" & done |
    grep -v " $POD_NAME\$" | sed "s/^replacing ${GENERATION-0} .*/staying/"
}

announce waiting
serve_state "$state_port" || log 'Pods that are deleted together may stop together'

# Process 1 ignores SIGTERM until it has a handler, so a broker that has only just started would run for the whole grace period.
while is_loading; do sleep 1; done

failures=0
logged=
while true; do
  # Each pod announces before it looks, so of two pods at least one sees the other.
  announce stopping
  [ ! -e /tmp/stop-now ] || exit 0
  others=$(other_states)
  # A pod of another generation has started, and cannot catch up until this one has gone.
  ! grep -q ^replacing <<<"$others" || exit 0
  # The second name rules out a failure of DNS itself.
  if ! grep -qx staying <<<"$others" && [ -n "$(addresses_of "kubernetes.default.svc.$cluster_domain")" ]; then exit 0; fi
  first_rival=$(sed -n 's/^stopping .*-//p' <<<"$others" | sort -n | head -n 1)
  if ! is_serving; then
    result='The broker does not serve clients'
  elif ((SECONDS < pause_seconds)) && are_current "$POD_INDEX"; then
    result="Node $POD_INDEX cannot stop: clients may still use the old address of another pod"
  elif [ -n "$first_rival" ]; then
    result="Node $POD_INDEX cannot stop: it is the turn of another deleted pod"
  elif result=$(pyralog cluster can-stop "$POD_INDEX" --ignore-unavoidable 2>&1); then
    exit 0
  fi
  [ "$result" = "$logged" ] || log "$result"
  logged=$result
  # A single failure may only be an election. But waiting is of no use to a broker that is broken or cannot be checked.
  if [[ $result == *'cannot stop:'* ]]; then
    failures=0
  elif ((++failures == 4)); then
    log 'Stopping without the check'
    exit 0
  fi
  # Of the pods that see each other, the lowest does not yield.
  ((POD_INDEX < ${first_rival:-0})) || announce waiting
  # The pause varies, so that a pod does not always look during the check of another.
  sleep "$((1 + RANDOM % 3)).$((RANDOM % 10))"
done
