#!/bin/sh
# Runs a distributed Kafka Connect worker from the jars in lib, as Kafka's connect-distributed.sh does.
# The JVM's options favour a quick start over throughput.
exec java -Xmx512M -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dlog4j2.level=WARN -cp 'lib/*' \
  org.apache.kafka.connect.cli.ConnectDistributed worker.properties
