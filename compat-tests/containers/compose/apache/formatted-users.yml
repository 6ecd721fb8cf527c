# Start scripts create the first SCRAM user. No variable names the id of the cluster.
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
services:
  wrapper:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'SECURE://wrapper:9092,BROKER://localhost:9094' }
    command:
      - bash
      - -ec
      - |
        for step in bash-config configureDefaults configure; do . /etc/kafka/docker/$$step; done
        /opt/kafka/bin/kafka-run-class.sh kafka.docker.KafkaDockerWrapper setup --default-configs-dir /etc/kafka/docker \
          --mounted-configs-dir /mnt/shared/config --final-configs-dir /opt/kafka/config
        echo num.partitions=3 >>/opt/kafka/config/server.properties
        /opt/kafka/bin/kafka-storage.sh format --ignore-formatted -t "$$CLUSTER_ID" -c /opt/kafka/config/server.properties \
          --add-scram 'SCRAM-SHA-512=[name=app,password=app-secret]'
        exec /opt/kafka/bin/kafka-server-start.sh /opt/kafka/config/server.properties > >(tee /tmp/server.out)
    healthcheck: { test: curl -f localhost:9644/healthz && grep 'Kafka Server started' /tmp/server.out, interval: 1s, retries: 60 }
  own-file:
    image: ${KAFKA_IMAGE}
    environment: { <<: *node, KAFKA_ADVERTISED_LISTENERS: 'SECURE://own-file:9092,BROKER://localhost:9094' }
    command:
      - bash
      - -ec
      - |
        printf 'node.id=1\nlog.dirs=/tmp/kafka-logs\n' >/tmp/format.properties
        /opt/kafka/bin/kafka-storage.sh format -t c2NyYW0tdGVzdC1jbHVzdA -c /tmp/format.properties \
          --add-scram 'SCRAM-SHA-512=[name=app,password=app-secret]'
        exec /etc/kafka/docker/run KAFKA_NUM_PARTITIONS=3
  # The variable names the directory that the sample file has in the original image.
  sample:
    image: ${KAFKA_IMAGE}
    environment:
      <<: *node
      KAFKA_ADVERTISED_LISTENERS: SECURE://sample:9092,BROKER://localhost:9094
      KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
    command:
      - bash
      - -ec
      - |
        /opt/kafka/bin/kafka-storage.sh format -t c2NyYW0tdGVzdC1jbHVzdA -c /opt/kafka/config/server.properties \
          --add-scram 'SCRAM-SHA-512=[name=app,password=app-secret]'
        exec /etc/kafka/docker/run KAFKA_NUM_PARTITIONS=3
  client:
    image: ${KAFKA_IMAGE}
    configs: [{ source: app, target: /client.properties }]
    command:
      - bash
      - -exc
      - |
        for host in wrapper own-file sample; do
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
