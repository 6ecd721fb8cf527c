# shellcheck shell=bash
# Starts the broker with its arguments, and with the settings that a pod template cannot express.
set -euo pipefail
. /etc/pyralog/scripts/settings.sh
. /etc/pyralog/scripts/generation.sh
note_generation
# An earlier container of this pod may have left it.
rm -f "$state_file"
# An upgrade or a rollback changes the ConfigMap while this pod still runs.
cp /etc/pyralog/scripts/{ready.sh,generation.sh,serve-file.pl} /run/pyralog/

client=$PYRALOG_BOOTSTRAP
# A pod that was added by `kubectl scale` has no Service.
if ((POD_INDEX < $(</etc/pyralog/scripts/replicas))); then client=${SERVICE_ADDRESS:-$client}; fi
advertised=CLIENT://$client,CONTROLLER://$CONTROLLER_ADDRESS

if [ -n "${EXTERNAL_PORTS-}" ]; then
  read -r -a hosts <<<"${EXTERNAL_HOSTS:-$(</run/pyralog/balancer)}"
  read -r -a ports <<<"$EXTERNAL_PORTS"
  host=${hosts[POD_INDEX]:-${hosts[0]}}
  [[ $host != *:* ]] || host=[$host]
  external=$host:${ports[POD_INDEX]:-$((ports[0] + POD_INDEX * EXTERNAL_PORT_STEP))}
  echo "$external" >/run/pyralog/external-address
  advertised+=,EXTERNAL://$external
fi

set -- "$@" "--override=advertised.listeners=$advertised"
[ ! -e /run/pyralog/rack ] || set -- "$@" "--override=broker.rack=$(</run/pyralog/rack)"
write_settings "$@"
exec /entrypoint.sh /usr/local/bin/pyralog start "$@"
