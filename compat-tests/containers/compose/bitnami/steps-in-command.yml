# The command names the steps of the image, so the entry point has already run the setup once.
x-node: &node
  KAFKA_CFG_NODE_ID: 1
  KAFKA_CFG_PROCESS_ROLES: broker,controller
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_CFG_NUM_PARTITIONS: 2
services:
  # The command uses a variable that the entry point exports.
  paths:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://paths:9092' }
    command: [sh, -ec, 'echo num.partitions=3 >>"$$KAFKA_CONF_FILE"; exec /run.sh']
  exports:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://exports:9092' }
    command: [sh, -ec, 'export KAFKA_CFG_NUM_PARTITIONS=3; exec /run.sh']
  # As after a restart, the second setup skips the init scripts, one of which has changed a setting.
  again:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://again:9092' }
    volumes: ['./scripts/init:/docker-entrypoint-initdb.d:ro']
    command: [sh, -ec, '/opt/bitnami/scripts/kafka/setup.sh; exec /run.sh']
  locked:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://locked:9092', KAFKA_CFG_NUM_PARTITIONS: 3 }
    read_only: true
    user: '4711'
    command: [sh, -ec, '/opt/bitnami/scripts/kafka/setup.sh; exec /run.sh']
  client:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -exc
      - |
        for host in paths exports again locked; do
          ub kafka-ready -b $$host:9092 1 60
          kafka-topics --bootstrap-server $$host:9092 --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --describe --topic bills | grep 'PartitionCount: 3'
        done
x-check:
  finished: [client]
