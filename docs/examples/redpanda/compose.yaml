name: redpanda-recipe
services:
  redpanda:
    image: pyralog
    ports:
      - 127.0.0.1:19092:19092 # Kafka
      - 127.0.0.1:18081:8081 # schema registry
      - 127.0.0.1:18082:8082 # HTTP API
      - 127.0.0.1:8080:9644 # console and metrics
    volumes: ['pyralog-data:/var/lib/kafka/data']
    environment:
      KAFKA_LISTENERS: INTERNAL://:9092,EXTERNAL://:19092
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://redpanda:9092,EXTERNAL://localhost:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_REGISTRY_PORT: 8081
      KAFKA_REST_PORT: 8082
      KAFKA_CREATE_TOPICS: orders:3:1
volumes:
  pyralog-data:
