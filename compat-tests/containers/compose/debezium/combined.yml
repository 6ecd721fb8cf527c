# The role and the id are in variables without a prefix, and the command is that of Debezium's entry point.
services:
  queue:
    image: ${KAFKA_IMAGE}
    command: start
    ports: ["9092:9092"]
    volumes: ["data:/kafka/data"]
    environment:
      NODE_ID: 4
      NODE_ROLE: combined
      KAFKA_CONTROLLER_QUORUM_VOTERS: 4@queue:9093
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
volumes: { data: {} }
x-check:
  clients: [localhost:9092]
