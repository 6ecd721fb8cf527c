#!/bin/sh
# Arranges the image: the names and folders that scripts and users of the public images of Kafka expect.
set -eu
here=$(dirname "$0")

# place FILE PATH...: FILE at the first path, and links to it at the others.
place() {
  file=$1 first=$2
  shift 2
  mkdir -p "$(dirname "$first")"
  cp "$here/$file" "$first"
  chmod a+rx "$first"
  for path; do
    mkdir -p "$(dirname "$path")"
    ln -s "$first" "$path"
  done
}

for folder in /opt/kafka/bin /opt/bitnami/kafka/bin /usr/bin; do
  pyralog tools install "$folder"
done
place zookeeper-server-start /usr/bin/zookeeper-server-start /opt/kafka/bin/zookeeper-server-start.sh

# The scripts that start the broker, the registry or the proxy.
place start /etc/kafka/docker/run /etc/kafka/docker/launch /etc/confluent/docker/run /etc/confluent/docker/launch \
  /opt/bitnami/scripts/kafka/run.sh /run.sh /usr/bin/start-kafka.sh
place service-start /usr/bin/schema-registry-start /usr/bin/kafka-rest-start

place entrypoint /entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh /docker-entrypoint.sh /__cacert_entrypoint.sh
place tune-malloc.sh /usr/share/pyralog/tune-malloc.sh
pyralog --help | sed -n 's/^  pyralog \([a-z-]*\).*/\1/p' >/usr/share/pyralog/commands
grep -qx topic /usr/share/pyralog/commands

# The setup steps of those images. The broker needs none, but users' scripts run, source or edit them.
place configure /etc/confluent/docker/configure
for step in /etc/confluent/docker/ensure /etc/confluent/docker/bash-config /opt/bitnami/scripts/kafka/setup.sh \
  /opt/bitnami/scripts/kafka-env.sh; do
  echo '#!/bin/sh' >"$step"
  chmod a+rx "$step"
done
chmod -R a+rwx /etc/confluent/docker

# The configuration directories, which any user may edit. The broker compares their files with the unedited sample.
install -m 644 "$here/config/server.properties" /usr/share/pyralog/
for folder in /opt/kafka/config /etc/kafka /opt/bitnami/kafka/config /kafka/config; do
  install -d -m 777 "$folder" "$folder/kraft"
  install -m 666 "$here"/config/*.properties "$folder"
  install -m 666 "$here/config/server.properties" "$folder/kraft"
done
install -m 666 "$here/config/server.properties" /etc/kafka/kafka.properties
install -m 666 /dev/null /etc/kafka/docker/initial-users
for service in schema-registry kafka-rest; do
  install -d -m 777 "/etc/$service" "/etc/$service/secrets"
  install -m 666 /dev/null "/etc/$service/$service.properties"
done
install -d -m 777 /etc/kafka/secrets /opt/bitnami/kafka/config/certs /mnt/shared/config

# Where users mount a volume or store data. A new volume gets the permissions of the directory, and the container may
# run as any user.
install -d -m 1777 /var/lib/kafka /var/lib/kafka/data /tmp/kafka-logs /tmp/kraft-combined-logs /bitnami/kafka /kafka \
  /kafka/data /kafka/logs /opt/kafka/logs /var/log/kafka /data

# Launchers write their start scripts to the folders that the user of a public image owns.
install -d -m 1777 /opt/kafka /opt/bitnami/kafka

# Commands for the images of Strimzi and Debezium name these relative to the working directory.
ln -s /opt/kafka/bin /opt/kafka/config /var/lib/kafka/
ln -s /opt/kafka/bin /kafka/

echo 'appuser:x:1000:0::/var/lib/kafka:/bin/bash' >>/etc/passwd
