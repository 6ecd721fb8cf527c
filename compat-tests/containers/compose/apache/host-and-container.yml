# No advertised listeners: the host connects through another published port, and a container by name.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    command: start --log-level info
    ports: ["19092:9092"]
    environment:
      PYRALOG_PUBLISHED_PORT: 19092
  application:
    image: ${KAFKA_IMAGE}
    depends_on: { kafka: { condition: service_healthy } }
    command: bash -ec "echo one | pyralog produce notes -b kafka:9092; pyralog consume notes -b kafka:9092 -g reader -n 1"
x-check:
  clients: [localhost:19092]
  topics: [notes]
  finished: [application]
