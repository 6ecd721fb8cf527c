# One init script creates a topic in the background, and another edits the settings.
x-node: &node
  KAFKA_CFG_NODE_ID: 1
  KAFKA_CFG_PROCESS_ROLES: broker,controller
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  KAFKA_CFG_NUM_PARTITIONS: 2
services:
  kafka:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092' }
    volumes: ['./scripts/init:/docker-entrypoint-initdb.d:ro']
  client:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -exc
      - |
        for host in kafka; do
          ub kafka-ready -b $$host:9092 1 60
          kafka-topics --bootstrap-server $$host:9092 --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --describe --topic bills | grep 'PartitionCount: 3'
        done
        until kafka-topics --bootstrap-server kafka:9092 --describe --topic balances | grep 'PartitionCount: 6.*compact'; do sleep 1; done
x-check:
  finished: [client]
