# Users' scripts are mounted over start files, and use the libraries of the image.
x-node: &node
  KAFKA_CFG_NODE_ID: 1
  KAFKA_CFG_PROCESS_ROLES: broker,controller
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
services:
  entry:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://entry:9092' }
    volumes: ['./scripts/entrypoint.sh:/opt/bitnami/scripts/kafka/entrypoint.sh:ro']
  link:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://link:9092' }
    volumes: ['./scripts/entrypoint.sh:/entrypoint.sh:ro']
  run:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://run:9092' }
    volumes: ['./scripts/run.sh:/opt/bitnami/scripts/kafka/run.sh:ro']
  client:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -exc
      - |
        for host in entry link run; do
          ub kafka-ready -b $$host:9092 1 60
          kafka-topics --bootstrap-server $$host:9092 --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --describe --topic bills | grep 'PartitionCount: 3'
        done
x-check:
  finished: [client]
