# docker build -f deploy/Dockerfile -t reknit .
FROM rust:1.95-bookworm AS build
WORKDIR /src
COPY . .
RUN cargo build --profile production --locked --bin reknit

FROM debian:bookworm-slim
RUN useradd --system --uid 10001 --home-dir /data reknit && install -d -o reknit -g reknit /data
COPY --from=build /src/target/production/reknit /usr/local/bin/reknit
# The old names of the program.
RUN ln -s reknit /usr/local/bin/kv && ln -s reknit /usr/local/bin/reknit-node
USER reknit
VOLUME /data
EXPOSE 8080
# A published port leads to this address. Clients from outside the container need tokens (REKNIT_TOKENS_FILE), or:
# docker run -p 127.0.0.1:8080:8080 -e REKNIT_INSECURE_CLIENTS=true reknit
ENV REKNIT_DATA_DIR=/data REKNIT_BIND_ADDRESS=0.0.0.0
ENTRYPOINT ["reknit"]
CMD ["serve"]
