# Three brokers for ZooKeeper without a replication factor that would tell their number.
x-broker: &broker
  KAFKA_CFG_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INSIDE
services:
  kafka-0:
    image: ${KAFKA_IMAGE}
    ports: ["19092:19092"]
    environment:
      <<: *broker
      KAFKA_CFG_BROKER_ID: 0
      KAFKA_CFG_LISTENERS: INSIDE://:9093,OUTSIDE://:19092
      KAFKA_CFG_ADVERTISED_LISTENERS: INSIDE://kafka-0:9093,OUTSIDE://localhost:19092
  kafka-1:
    image: ${KAFKA_IMAGE}
    ports: ["19093:19093"]
    environment:
      <<: *broker
      KAFKA_CFG_BROKER_ID: 1
      KAFKA_CFG_LISTENERS: INSIDE://:9093,OUTSIDE://:19093
      KAFKA_CFG_ADVERTISED_LISTENERS: INSIDE://kafka-1:9093,OUTSIDE://localhost:19093
  kafka-2:
    image: ${KAFKA_IMAGE}
    ports: ["19094:19094"]
    environment:
      <<: *broker
      KAFKA_CFG_BROKER_ID: 2
      KAFKA_CFG_LISTENERS: INSIDE://:9093,OUTSIDE://:19094
      KAFKA_CFG_ADVERTISED_LISTENERS: INSIDE://kafka-2:9093,OUTSIDE://localhost:19094
x-check:
  clients: [localhost:19094]
  replicas: 3
