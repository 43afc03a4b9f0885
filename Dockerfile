# syntax=docker/dockerfile:1
# Builds from the archives written by `pnpm release`: docker build --tag ipfs-cluster .
FROM debian:trixie-slim
ARG TARGETARCH
# Default: the highest version in dist/.
ARG VERSION
RUN --mount=type=bind,source=dist,target=/dist \
    --mount=type=bind,source=tools/container/unpack.sh,target=/unpack.sh \
    case "$TARGETARCH" in arm64) platform=linux-arm64 ;; *) platform=linux-x64 ;; esac && \
    sh /unpack.sh /dist "$platform" /usr/local "$VERSION" && \
    groupadd --gid 1000 ipfs && useradd --uid 1000 --gid ipfs --home-dir /data/ipfs-cluster ipfs && \
    install -d -o 1000 -g 1000 /data/ipfs-cluster
# Node needs libatomic, which an archive that was built on another CPU architecture may lack.
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1 && rm -rf /var/lib/apt/lists/*
# Without this directory, Node prints a complaint before its first TLS connection.
RUN mkdir -p /etc/ssl/certs
COPY --chmod=755 tools/container/entrypoint.sh /usr/local/bin/entrypoint.sh

# No setting belongs here: a CLUSTER_* variable would override a mounted service.json.
ENV IPFS_CLUSTER_PATH=/data/ipfs-cluster
VOLUME /data/ipfs-cluster
EXPOSE 8090 9094 9095 9096 9097 9099
# A container that runs ipfs-cluster-follow needs --no-healthcheck.
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s CMD ["ipfs-cluster-service", "status"]
# The script starts as root, to take over the volume, and runs the command as ipfs.
ENTRYPOINT ["entrypoint.sh"]
CMD ["daemon"]
