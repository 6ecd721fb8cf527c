apiVersion: v2
name: pyralog
description: A cluster of Pyralog, the Kafka-compatible broker
type: application
# Of the chart, not of the broker.
version: 0.7.0
# The label apps.kubernetes.io/pod-index supplies the node id.
kubeVersion: ">=1.28.0-0"
