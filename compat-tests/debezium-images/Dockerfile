# Stand-ins for the two images of docs/recipes/debezium-compose.md, from Debian's packages and the jars of pom.xml.
# They implement only what the page's compose file uses.
FROM debian:bookworm-slim AS postgres
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-common && \
  echo 'create_main_cluster = false' >> /etc/postgresql-common/createcluster.conf && \
  apt-get install -y --no-install-recommends postgresql-15 && \
  install -d -o postgres -m 700 /var/lib/postgresql/data
ENV PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin PGDATA=/var/lib/postgresql/data
COPY postgres.sh /
USER postgres
STOPSIGNAL SIGINT
ENTRYPOINT ["bash", "/postgres.sh"]

FROM debian:bookworm-slim AS connect
# This release of Debian has no later Java.
RUN mkdir -p /usr/share/man/man1 && apt-get update && apt-get install -y --no-install-recommends curl openjdk-17-jre-headless
COPY lib /kafka/libs
COPY connect.sh /
ENTRYPOINT ["bash", "/connect.sh"]
