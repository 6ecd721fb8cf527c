# Starts a Connect worker with the variables that the documentation of Debezium's image describes.
set -eu
[[ ${ENABLE_APICURIO_CONVERTERS-} == true ]] || rm -f /kafka/libs/apicurio-*
json=org.apache.kafka.connect.json.JsonConverter
{
  echo "bootstrap.servers=$BOOTSTRAP_SERVERS"
  echo "group.id=$GROUP_ID"
  echo "config.storage.topic=$CONFIG_STORAGE_TOPIC"
  echo "offset.storage.topic=$OFFSET_STORAGE_TOPIC"
  echo "status.storage.topic=$STATUS_STORAGE_TOPIC"
  echo "key.converter=${KEY_CONVERTER:-$json}"
  echo "value.converter=${VALUE_CONVERTER:-$json}"
  echo plugin.discovery=service_load
  # The image begins with the sample file of Kafka, which has these.
  printf '%s.storage.replication.factor=1\n' config offset status
  printf '%s.converter.schemas.enable=true\n' key value
  env | sed -n 's/^CONNECT_//p' | while IFS='=' read -r name value; do echo "$(tr 'A-Z_' 'a-z.' <<<"$name")=$value"; done
} >/tmp/worker.properties
exec java -Xmx512M -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dlog4j2.level=WARN -cp '/kafka/libs/*' \
  org.apache.kafka.connect.cli.ConnectDistributed /tmp/worker.properties
