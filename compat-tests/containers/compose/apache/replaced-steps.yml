# Users' scripts are mounted over start files, and end with the next step of the image.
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
    volumes: ['./scripts/run:/etc/kafka/docker/run:ro']
  entry:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://entry:9092' }
    volumes: ['./scripts/entrypoint.sh:/entrypoint.sh:ro']
    entrypoint: /entrypoint.sh
  command:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://command:9092' }
    volumes: ['./scripts/entrypoint.sh:/entrypoint.sh:ro']
    command: /entrypoint.sh
  client:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -exc
      - |
        for host in run entry command; do
          ub kafka-ready -b $$host:9092 1 60
          kafka-topics --bootstrap-server $$host:9092 --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --describe --topic bills | grep 'PartitionCount: 3'
        done
x-check:
  finished: [client]
