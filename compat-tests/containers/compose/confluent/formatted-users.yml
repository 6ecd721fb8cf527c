# Start scripts create the first SCRAM user. No variable names the data directory.
x-node: &node
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: SECURE://:9092,CONTROLLER://:9093,BROKER://:9094
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SECURE:SASL_PLAINTEXT,BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: BROKER
  KAFKA_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
  KAFKA_LISTENER_NAME_SECURE_SCRAM___SHA___512_SASL_JAAS_CONFIG: org.apache.kafka.common.security.scram.ScramLoginModule required;
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  KAFKA_NUM_PARTITIONS: 2
  CLUSTER_ID: c2NyYW0tdGVzdC1jbHVzdA
services:
  appended:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'SECURE://appended:9092,BROKER://localhost:9094' }
    command:
      - bash
      - -ec
      - |
        cat >>/etc/confluent/docker/ensure <<'END'
        kafka-storage format --ignore-formatted -t "$$CLUSTER_ID" -c /etc/kafka/kafka.properties \
          --add-scram 'SCRAM-SHA-512=[name=app,password=app-secret]'
        END
        export KAFKA_NUM_PARTITIONS=3
        exec /etc/confluent/docker/run
  steps:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'SECURE://steps:9092,BROKER://localhost:9094' }
    command:
      - bash
      - -ec
      - |
        /etc/confluent/docker/configure
        echo num.partitions=3 >>/etc/kafka/kafka.properties
        kafka-storage format -t "$$CLUSTER_ID" -c /etc/kafka/kafka.properties \
          --add-scram 'SCRAM-SHA-512=[name=app,password=app-secret]'
        exec /etc/confluent/docker/launch
  client:
    image: ${KAFKA_IMAGE}
    configs: [{ source: app, target: /client.properties }]
    command:
      - bash
      - -exc
      - |
        for host in appended steps; do
          ub kafka-ready -b $$host:9092 -c /client.properties 1 60
          kafka-topics --bootstrap-server $$host:9092 --command-config /client.properties --create --topic bills
          kafka-topics --bootstrap-server $$host:9092 --command-config /client.properties --describe --topic bills | grep 'PartitionCount: 3'
        done
configs:
  app:
    content: |
      security.protocol=SASL_PLAINTEXT
      sasl.mechanism=SCRAM-SHA-512
      sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="app-secret";
x-check:
  finished: [client]
