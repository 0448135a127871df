# Image of one Agora node. Build it from the root of the repository:
#
#   docker build -f deploy/Dockerfile -t agora .
#
# Without Docker, use deploy/package/image.sh.
#
# The first stage compiles; the second holds the binary and fonts, and runs it as a user without rights. State lives in
# /var/lib/agora, the configuration in /etc/agora (see compose.yaml, which mounts both).

ARG BASE=docker.io/library/debian:bookworm-slim

FROM docker.io/library/rust:1.100-bookworm AS build
WORKDIR /src
COPY . .
# The caches stay outside the image, so that a second build compiles only what changed.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/src/target \
    cargo build --profile dist --locked -p agora-node --bin agora \
    && install -D target/dist/agora /out/agora

FROM $BASE
# The fonts are for labels and packing slips in every script. The serif faces of CJK are large and not needed.
# The chart's rollout needs curl and jq.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates curl jq fonts-noto-core fonts-noto-cjk \
    && rm -rf /var/lib/apt/lists/* /usr/share/fonts/opentype/noto/NotoSerifCJK-*
RUN groupadd --gid 10001 agora \
    && useradd --uid 10001 --gid agora --home-dir /var/lib/agora --shell /usr/sbin/nologin agora \
    && install -d -o agora -g agora -m 0700 /var/lib/agora \
    && install -d -o agora -g agora -m 0700 /etc/agora
COPY --from=build /out/agora /usr/local/bin/agora
USER 10001:10001
VOLUME /var/lib/agora
# Clients, and the other nodes. Publish the second one inside your network only.
EXPOSE 8081 7401
# `docker stop` sends SIGTERM: the node hands leadership over, drains and exits 0.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/agora"]
CMD ["start", "--config", "/etc/agora/node.toml"]
