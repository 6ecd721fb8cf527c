# Three brokers for ZooKeeper whose ids are one below the numbers in their names.
x-broker: &broker
  KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
services:
  kafka1:
    image: ${KAFKA_IMAGE}
    ports: ["19092:19092"]
    environment:
      <<: *broker
      KAFKA_BROKER_ID: 0
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka1:9093,OUTSIDE://localhost:19092
  kafka2:
    image: ${KAFKA_IMAGE}
    ports: ["19093:19093"]
    environment:
      <<: *broker
      KAFKA_BROKER_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka2:9093,OUTSIDE://localhost:19093
  kafka3:
    image: ${KAFKA_IMAGE}
    ports: ["19094:19094"]
    environment:
      <<: *broker
      KAFKA_BROKER_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka3:9093,OUTSIDE://localhost:19094
x-check:
  clients: [localhost:19094]
  replicas: 3
