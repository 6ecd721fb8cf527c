# shellcheck shell=bash
# Reads the pod's rack and the address of its load balancer from the Kubernetes API, for start.sh.
set -uo pipefail
trap 'exit 1' TERM

# get PATH: prints an object with one field on each line.
get() {
  local host=$KUBERNETES_SERVICE_HOST
  [[ $host != *:* ]] || host=[$host]
  echo "Authorization: Bearer $(</etc/pyralog/api/token)" |
    curl -fsS --max-time 10 --cacert /etc/pyralog/api/ca.crt -H @- "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/$1?pretty=true"
}

# discover FILE PATH SECTION KEY DESCRIPTION: waits for the first text whose key matches, below the start of the section.
discover() {
  local value
  until value=$(get "$2" | sed -En "/^ *\"$3\": /,\$ s#^ *\"($4)\": \"(.+)\",?\$#\\2#p") && [ -n "$value" ]; do
    echo "Waiting for $5"
    sleep 3
  done
  echo "${value%%$'\n'*}" >"/run/pyralog/$1"
}

[ -z "${RACK_LABEL-}" ] || discover rack "nodes/$NODE_NAME" labels "$RACK_LABEL" "the label $RACK_LABEL of the node $NODE_NAME"
[ -z "${BALANCER_PATH-}" ] || discover balancer "$BALANCER_PATH" loadBalancer 'ip|hostname' "the address of the Service ${BALANCER_PATH##*/}"
