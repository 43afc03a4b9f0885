# syntax=docker/dockerfile:1
# Builds from the archives written by `pnpm release`: docker build --tag ipfs-cluster .
FROM debian:bookworm-slim
ARG TARGETARCH
RUN --mount=type=bind,source=dist,target=/dist \
    case "$TARGETARCH" in arm64) platform=linux-arm64 ;; *) platform=linux-x64 ;; esac && \
    tar -xzf /dist/ipfs-cluster-*-"$platform".tar.gz --strip-components=1 -C /usr/local && \
    install -d -o 1000 -g 1000 /data/ipfs-cluster
COPY --chmod=755 tools/container/entrypoint.sh /usr/local/bin/entrypoint.sh

# The HTTP APIs listen on all of the container's interfaces; published ports control access from outside.
ENV IPFS_CLUSTER_PATH=/data/ipfs-cluster \
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9094 \
    CLUSTER_IPFSPROXY_LISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9095 \
    CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9097
VOLUME /data/ipfs-cluster
EXPOSE 9094 9095 9096 9097
USER 1000:1000
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s CMD ["ipfs-cluster-service", "status"]
ENTRYPOINT ["entrypoint.sh"]
CMD ["daemon"]
