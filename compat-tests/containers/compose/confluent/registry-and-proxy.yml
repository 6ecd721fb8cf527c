# The image in place of cp-kafka, cp-schema-registry and cp-kafka-rest. Nothing orders the start of the three.
services:
  broker:
    image: ${KAFKA_IMAGE}
    hostname: broker
    ports: ["9092:9092"]
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  schema-registry:
    image: ${KAFKA_IMAGE}
    hostname: schema-registry
    environment:
      SCHEMA_REGISTRY_HOST_NAME: schema-registry
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: PLAINTEXT://broker:29092
      SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8081
      SCHEMA_REGISTRY_LOG4J_ROOT_LOGLEVEL: WARN
    healthcheck:
      test: curl -f http://localhost:8081/subjects && curl -f http://localhost:9644/readyz
      interval: 1s
      retries: 60
  second-registry:
    image: ${KAFKA_IMAGE}
    command: bash -c '/etc/confluent/docker/configure && schema-registry-start /etc/schema-registry/schema-registry.properties'
    environment:
      SCHEMA_REGISTRY_HOST_NAME: second-registry
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: broker:29092
      SCHEMA_REGISTRY_LEADER_ELIGIBILITY: "false"
    healthcheck:
      test: cub sr-ready localhost 8081 1
      interval: 1s
      retries: 60
  rest-proxy:
    image: ${KAFKA_IMAGE}
    environment:
      KAFKA_REST_HOST_NAME: rest-proxy
      KAFKA_REST_BOOTSTRAP_SERVERS: broker:29092
      KAFKA_REST_LISTENERS: http://0.0.0.0:8082
      KAFKA_REST_SCHEMA_REGISTRY_URL: http://second-registry:8081
    healthcheck:
      test: wget -q --spider http://localhost:8082/topics
      interval: 1s
      retries: 60
  application:
    image: ${KAFKA_IMAGE}
    command:
      - bash
      - -ec
      - |
        cub kr-ready rest-proxy 8082 60
        curl -sSf --retry 30 --retry-delay 1 -H 'Content-Type: application/vnd.kafka.avro.v2+json' \
          -d '{"value_schema": "\"long\"", "records": [{"value": 7}]}' http://rest-proxy:8082/topics/orders | grep '"offset":0'
        curl -sSf http://schema-registry:8081/subjects | grep orders-value
x-check:
  clients: [localhost:9092]
  topics: [_schemas, orders]
  finished: [application]
