# Builds the image of docs/guide/containers.md. The base must have Node, npm, bash and glibc, and /bin in /usr/bin.
ARG BASE=node:26-bookworm-slim

FROM $BASE AS build
COPY . /source
RUN node /source/scripts/release/image-files.mjs /files

# test/image/dockerfile.test.ts compares these settings with those in scripts/release/image.mjs.
FROM $BASE
COPY --from=build /files /
# Unlike dash, bash passes on variables with hyphens, such as those for SCRAM-SHA-512.
RUN ln --symbolic --force bash /usr/bin/sh
USER 1000:1000
WORKDIR /var/lib/holdfast
ENV KAFKA_BROKERS=localhost:9092 \
  HOLDFAST_READY_FILE=/dev/shm/holdfast-ready \
  XDG_RUNTIME_DIR=/dev/shm
HEALTHCHECK --interval=2s --start-period=120s CMD test -e "$HOLDFAST_READY_FILE"
EXPOSE 9092
VOLUME /var/lib/kafka/data
# Testcontainers replaces only the command, so the base's entry point must go.
ENTRYPOINT []
CMD ["/etc/kafka/docker/run"]
