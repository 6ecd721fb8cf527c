# A script is mounted where only Bitnami's image would run it.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    ports: ['9092:9092']
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
    volumes: ['./scripts/create-topics.sh:/docker-entrypoint-initdb.d/create-topics.sh:ro']
    healthcheck: { test: ub kafka-ready -b localhost:9092 1 5, interval: 1s, retries: 60 }
x-check:
  clients: [localhost:9092]
