# Scripts edit run with sed. One expects sh to be bash, as it is in that image.
x-node: &node
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_NUM_PARTITIONS: 2
services:
  added:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://added:9092' }
    command:
      - bash
      - -ec
      - |
        sed -i '\|docker/configure|a mkdir /tmp/has-run; echo num.partitions=3 >>/etc/kafka/kafka.properties' /etc/confluent/docker/run
        exec /etc/confluent/docker/run
  removed:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://removed:9092' }
    command:
      - sh
      - -ec
      - |
        set -o pipefail
        sed -i /ensure/d /etc/confluent/docker/run
        source /etc/confluent/docker/run KAFKA_NUM_PARTITIONS=3
  client:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -exc
      - |
        for host in added removed; do
          ub kafka-ready -b $$host:9092 1 60
          kafka-topics --bootstrap-server $$host:9092 --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --describe --topic bills | grep 'PartitionCount: 3'
        done
x-check:
  finished: [client]
