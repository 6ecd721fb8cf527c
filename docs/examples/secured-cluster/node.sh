#!/bin/sh
# Runs one node of the cluster, with its data in data/ID and its log in node-ID.log.
id=${1:?usage: ./node.sh 1, 2 or 3}
exec pyralog start broker.properties --data-dir "data/$id" --override "node.id=$id" \
  --override "listeners=SASL_SSL://127.0.0.1:909$id,CONTROLLER://127.0.0.1:919$id" >> "node-$id.log"
