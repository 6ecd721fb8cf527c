#!/bin/sh
# Arranges the image: the names and folders that scripts and users of the public images of Kafka expect.
set -eu
here=$(dirname "$0")

# place FILE PATH...: a copy of FILE at each path. A file that is mounted on a link would replace its target too.
place() {
  file=$1
  shift
  for path; do install -D -m 755 "$here/start-files/$file" "$path"; done
}

# script LINE PATH...: a script of one line at each path.
script() {
  line=$1
  shift
  for path; do
    rm -f "$path"
    printf '#!/bin/sh\n%s\n' "$line" >"$path"
    chmod 755 "$path"
  done
}

# place_all FOLDER TARGET: the files of a folder.
place_all() { install -D -m 755 -t "$2" "$here/start-files/$1"/*; }

# Scripts for most of the images expect more of sh than Debian's dash has. It also drops every variable with a dash in its
# name, such as those for SCRAM-SHA-512.
ln -sf bash /bin/sh

for folder in /opt/kafka/bin /opt/bitnami/kafka/bin /usr/bin; do
  pyralog tools install "$folder"
  # Users edit or replace these two.
  for tool in kafka-server-start kafka-run-class; do
    script "exec pyralog $tool \"\$@\"" "$folder/$tool" "$folder/$tool.sh"
  done
done
place helpers/zookeeper-server-start /usr/bin/zookeeper-server-start /opt/kafka/bin/zookeeper-server-start.sh
place helpers/service-start /usr/bin/schema-registry-start /usr/bin/kafka-rest-start
place helpers/ub /usr/bin/ub /usr/bin/dub
place helpers/wait-for-port /usr/bin/wait-for-port

place_all own /usr/share/pyralog
install -m 644 "$here/tune-malloc.sh" /usr/share/pyralog/
pyralog --help | sed -n 's/^  pyralog \([a-z-]*\).*/\1/p' >/usr/share/pyralog/commands
grep -qx topic /usr/share/pyralog/commands

# The start files of Apache and Confluent. Scripts edit them as the user of the container.
place_all apache /etc/kafka/docker
place_all confluent /etc/confluent/docker
chmod -R a+rwx /etc/kafka/docker /etc/confluent/docker

# Those of Bitnami.
scripts=/opt/bitnami/scripts
for step in entrypoint.sh setup.sh run.sh; do place "bitnami/$step" "$scripts/kafka/$step"; done
place bitnami/kafka-env.sh $scripts/kafka-env.sh
for library in bitnami file fs kafka log net os service validations; do
  script '. /usr/share/pyralog/bitnami.sh' "$scripts/lib$library.sh"
done
script "exec $scripts/kafka/entrypoint.sh \"\$@\"" /entrypoint.sh
script "exec $scripts/kafka/run.sh \"\$@\"" /run.sh
install -d /docker-entrypoint-initdb.d

# The entry points of Apache and Debezium, and the command of wurstmeister.
script 'exec /usr/share/pyralog/run-command "$@"' /__cacert_entrypoint.sh /docker-entrypoint.sh
script 'exec pyralog start --env "$@"' /usr/bin/start-kafka.sh

md5sum /etc/kafka/docker/* /etc/confluent/docker/* $scripts/kafka/* $scripts/kafka-env.sh /entrypoint.sh /run.sh \
  /__cacert_entrypoint.sh /docker-entrypoint.sh /usr/bin/start-kafka.sh >/usr/share/pyralog/start-files.md5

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
