# Pyralog in place of a public image of Kafka. In the root of the repository, where a link leads here:
#
#   docker build -t pyralog .
#
# Where the package registry has a certificate of your own network: --secret id=certificates,src=FILE.
ARG NODE=26

FROM node:${NODE}-bookworm-slim AS program
# A tenth of the program of Node is names of functions for debuggers.
RUN apt-get update && apt-get install -y --no-install-recommends binutils && strip /usr/local/bin/node
WORKDIR /pyralog
COPY package.json package-lock.json .npmrc ./
RUN --mount=type=secret,id=certificates \
  if [ -e /run/secrets/certificates ]; then export NODE_EXTRA_CA_CERTS=/run/secrets/certificates; fi; \
  npm ci --ignore-scripts
COPY . .
RUN npm run testkits -- executable && mv dist/executable/pyralog /usr/local/bin/

# What scripts in containers use: bash, curl, wget, nc, ps, netstat and the usual small programs. Documentation, the
# tools for disks, hardware and debuggers, the texts of package dialogs and the time zones with leap seconds are removed.
# Licenses stay. The Helm chart also uses Perl, which is part of every Debian. Node needs libatomic.
FROM debian:bookworm-slim AS system
RUN apt-get update && apt-get install -y --no-install-recommends curl libatomic1 net-tools netcat-openbsd procps wget && \
  dpkg --purge --force-remove-protected e2fsprogs libext2fs2 libss2 logsave && \
  rm -rf /var/lib/apt/lists/* /var/lib/dpkg/*-old /var/cache/* /var/log/* /usr/lib/*/gconv && \
  cd /usr/share && mkdir licenses && tar -czf licenses/debian.tar.gz doc/*/copyright && \
  rm -rf bash-completion doc gcc gdb info lintian locale man zoneinfo/right && \
  cd /sbin && rm -f -- *.bfs *.cramfs *.minix *getty *swap* blk* blockdev chcpu chmem fsck fsfreeze fstrim hwclock \
    isosize losetup mkfs rtcwake sulogin wipefs zramctl && \
  cd /usr/bin && rm -f -- addpart delpart dmesg lsblk lsirq lsmem partx resizepart wdctl
COPY --from=program /usr/local/bin/pyralog /usr/local/bin/
COPY --from=program /pyralog/dist/executable /usr/share/licenses/pyralog
COPY docker /docker
RUN sh /docker/arrange.sh && rm -r /docker && \
  cd /var/lib/dpkg/info && rm -- *.md5sums *.symbols *.templates

# The copy leaves the space of removed files behind.
FROM scratch
COPY --from=system / /
ENV HOME=/var/lib/kafka
USER 1000
WORKDIR /var/lib/kafka
VOLUME /var/lib/kafka/data
EXPOSE 9092
HEALTHCHECK --interval=3s --timeout=5s --start-period=60s \
  CMD curl -fs "http://localhost:${KAFKA_ADMIN_PORT:-9644}/healthz" || curl -fsk "https://localhost:${KAFKA_ADMIN_PORT:-9644}/healthz"
ENTRYPOINT ["/usr/share/pyralog/entrypoint"]
CMD ["start"]
