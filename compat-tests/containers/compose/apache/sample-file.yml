# The command edits the image's sample file and starts the broker with it, by paths relative to the working directory.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    ports: ["9192:9192"]
    command: >
      sh -ec "sed -i s/9092/9192/ config/server.properties;
      bin/kafka-storage.sh format --standalone -t $$(bin/kafka-storage.sh random-uuid) -c config/server.properties;
      exec bin/kafka-server-start.sh /opt/kafka/config/server.properties"
    healthcheck:
      test: netstat -ltn | grep -q :9192 && ps ax | grep -q [k]afka-server && wget -q --spider localhost:9644/readyz
      interval: 1s
      retries: 90
x-check:
  clients: [localhost:9192]
