name: shop-cdc
services:
  postgres:
    image: postgres:15
    command: postgres -c wal_level=logical
    environment: { POSTGRES_PASSWORD: change-me }
    volumes: ['postgres-data:/var/lib/postgresql/data', './stock.sql:/docker-entrypoint-initdb.d/stock.sql:ro']
    healthcheck: { test: pg_isready -h localhost -U postgres, interval: 5s, retries: 30 }

  kafka:
    image: pyralog
    ports: ['127.0.0.1:9092:29092', '127.0.0.1:8081:8081']
    volumes: ['kafka-data:/var/lib/kafka/data']
    environment:
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:29092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,HOST://127.0.0.1:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_REGISTRY_PORT: 8081

  connect:
    image: quay.io/debezium/connect:3.6
    ports: ['127.0.0.1:8083:8083']
    depends_on: { postgres: { condition: service_healthy }, kafka: { condition: service_healthy } }
    healthcheck: { test: curl -f localhost:8083/health, interval: 5s, start_period: 5m }
    environment:
      BOOTSTRAP_SERVERS: kafka:9092
      GROUP_ID: connect
      CONFIG_STORAGE_TOPIC: connect-configs
      OFFSET_STORAGE_TOPIC: connect-offsets
      STATUS_STORAGE_TOPIC: connect-status
      # The image's default is 1. With -1, these topics gain replicas when you add brokers.
      CONNECT_CONFIG_STORAGE_REPLICATION_FACTOR: -1
      CONNECT_OFFSET_STORAGE_REPLICATION_FACTOR: -1
      CONNECT_STATUS_STORAGE_REPLICATION_FACTOR: -1
      CONNECT_EXACTLY_ONCE_SOURCE_SUPPORT: enabled
      CONNECT_CONSUMER_ISOLATION_LEVEL: read_committed
      # Keys are plain JSON. Values are Avro, which Apicurio 3 writes in Confluent's wire format.
      CONNECT_KEY_CONVERTER_SCHEMAS_ENABLE: 'false'
      ENABLE_APICURIO_CONVERTERS: 'true'
      VALUE_CONVERTER: io.apicurio.registry.utils.converter.AvroConverter
      CONNECT_VALUE_CONVERTER_APICURIO_REGISTRY_URL: http://kafka:8081/apis/registry/v3
      CONNECT_VALUE_CONVERTER_APICURIO_REGISTRY_AUTO-REGISTER: 'true'
      CONNECT_VALUE_CONVERTER_APICURIO_REGISTRY_FAULT-TOLERANT-REFRESH: 'true'
      # One subject for each topic. Otherwise nested records get subjects, and compatibility levels, of their own.
      CONNECT_VALUE_CONVERTER_APICURIO_REGISTRY_DEREFERENCE-SCHEMA: 'true'
      # connector.json reads the PG variables, so that the password is not stored in a topic.
      CONNECT_CONFIG_PROVIDERS: env
      CONNECT_CONFIG_PROVIDERS_ENV_CLASS: org.apache.kafka.common.config.provider.EnvVarConfigProvider
      CONNECT_CONFIG_PROVIDERS_ENV_PARAM_ALLOWLIST_PATTERN: PG.*
      PGHOST: postgres
      PGPORT: 5432
      PGUSER: postgres
      PGPASSWORD: change-me
      PGDATABASE: postgres

volumes:
  postgres-data:
  kafka-data:
