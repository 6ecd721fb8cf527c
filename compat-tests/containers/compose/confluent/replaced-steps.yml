# Users' scripts are mounted over start files. The health check is that of Confluent's present images.
x-node: &node
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
services:
  run:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://run:9092' }
    volumes: ['./scripts/run.sh:/run.sh:ro']
    command: /run.sh
    healthcheck: { test: ub kafka-ready -b localhost:9092 1 5, interval: 1s, retries: 60 }
  configure:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://configure:9092' }
    volumes: ['./scripts/configure:/etc/confluent/docker/configure:ro']
  launch:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://launch:9092' }
    volumes: ['./scripts/launch:/etc/confluent/docker/launch:ro']
  client:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -exc
      - |
        for host in run configure launch; do
          ub kafka-ready -b $$host:9092 1 60
          kafka-topics --bootstrap-server $$host:9092 --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --describe --topic bills | grep 'PartitionCount: 3'
        done
x-check:
  finished: [client]
