# The entry point adds a SCRAM user through ZooKeeper, and a setting to the image's file, before the broker starts.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    environment:
      KAFKA_CFG_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,SASL_PLAINTEXT://:9094
      KAFKA_CFG_SASL_ENABLED_MECHANISMS: SCRAM-SHA-256
    entrypoint:
      - bash
      - -ec
      - |
        kafka-configs.sh --zookeeper zookeeper:2181 --alter --entity-type users --entity-name shop \
          --add-config 'SCRAM-SHA-256=[password=shop-secret]'
        echo num.partitions=7 >>/opt/bitnami/kafka/config/server.properties
        exec /entrypoint.sh /run.sh
  client:
    image: ${KAFKA_IMAGE}
    configs: [{ source: shop, target: /client.properties }]
    command: >
      bash -ec "cub kafka-ready -b kafka:9094 -c /client.properties 1 60;
      kafka-topics --bootstrap-server kafka:9094 --command-config /client.properties --create --topic bills;
      kafka-topics --bootstrap-server kafka:9092 --describe --topic bills | grep 'PartitionCount: 7'"
configs:
  shop:
    content: |
      security.protocol=SASL_PLAINTEXT
      sasl.mechanism=SCRAM-SHA-256
      sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="shop" password="shop-secret";
x-check:
  finished: [client]
