# shellcheck shell=bash
# pre-stop.sh ADMIN_URL READY_SERVICE CLUSTER_DOMAIN: keeps the broker of a deleted pod running while the cluster needs it.
# The caller limits the time.
admin_url=$1 ready_service=$2 cluster_domain=$3

# Kubernetes discards the output of a hook, so this writes to the broker's log.
log() { echo "preStop: $*" >/proc/1/fd/2; }

resolves() { getent hosts "$1.svc.$cluster_domain." >/dev/null; }

# This holds after an uninstallation, with restarts.force, and when all pods were deleted.
# The second name rules out a failure of DNS itself.
no_pod_stays() { ! resolves "$ready_service" && resolves kubernetes.default; }

is_serving() { curl -fsk --noproxy '*' --max-time 5 -o /dev/null "$admin_url/readyz"; }

# This is curl's exit code for a refused connection.
is_loading() { is_serving; (($? == 7)); }

# Process 1 ignores SIGTERM until it has a handler, so a broker that has only just started would run for the whole grace period.
while is_loading; do sleep 1; done

# A single failure may only be an election. But waiting is of no use to a broker that is broken or cannot be checked.
failures=0
logged=
until [ -e /tmp/stop-now ] || no_pod_stays; do
  result='The broker is not ready'
  if is_serving && result=$(pyralog cluster can-stop "$POD_INDEX" --ignore-unavoidable 2>&1); then exit 0; fi
  [ "$result" = "$logged" ] || log "$result"
  logged=$result
  if [[ $result == *'cannot stop:'* ]]; then
    failures=0
  elif ((++failures == 4)); then
    log 'Stopping without the check'
    exit 0
  fi
  sleep 2
done
