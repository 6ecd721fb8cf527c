# The authority, the brokers and the client have certificates with one subject.
x-node: &node
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@one:9093,2@two:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: SSL://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SSL:SSL,CONTROLLER:SSL
  KAFKA_INTER_BROKER_LISTENER_NAME: SSL
  KAFKA_SSL_CLIENT_AUTH: required
  KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: ''
  KAFKA_SSL_KEYSTORE_TYPE: PEM
  KAFKA_SSL_KEYSTORE_LOCATION: /tmp/own.pem
  KAFKA_SSL_TRUSTSTORE_TYPE: PEM
  KAFKA_SSL_TRUSTSTORE_LOCATION: /certs/ca.pem
x-service: &service
  image: ${KAFKA_IMAGE}
  volumes: ['../../../../tests/support/certificates/same-subject:/certs:ro']
  entrypoint: [bash, -ec, 'cat /certs/{key,good,ca}.pem >/tmp/own.pem; exec "$$@"', bash]
  command: /etc/kafka/docker/run
services:
  one:
    <<: *service
    environment: { <<: *node, KAFKA_NODE_ID: 1, KAFKA_ADVERTISED_LISTENERS: 'SSL://one:9092' }
  two:
    <<: *service
    environment: { <<: *node, KAFKA_NODE_ID: 2, KAFKA_ADVERTISED_LISTENERS: 'SSL://two:9092' }
  client:
    <<: *service
    configs: [{ source: client, target: /client.properties }]
    command:
      - bash
      - -exc
      - |
        ub kafka-ready -b one:9092 -c /client.properties 2 60
        kafka-topics.sh --bootstrap-server one:9092 --command-config /client.properties --create --topic bills \
          --replication-factor 2 --config min.insync.replicas=2
        echo paid | kafka-console-producer.sh --bootstrap-server one:9092 --producer.config /client.properties --topic bills
        kafka-get-offsets.sh --bootstrap-server one:9092 --command-config /client.properties --topic bills | grep bills:0:1
configs:
  client:
    content: |
      security.protocol=SSL
      ssl.endpoint.identification.algorithm=
      ssl.keystore.type=PEM
      ssl.keystore.location=/tmp/own.pem
      ssl.truststore.type=PEM
      ssl.truststore.location=/certs/ca.pem
x-check:
  finished: [client]
