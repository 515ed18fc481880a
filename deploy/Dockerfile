# docker build -f deploy/Dockerfile --build-arg SOURCE_COMMIT=$(git rev-parse HEAD) -t reknit .
FROM docker.io/library/rust:1.100-bookworm AS build
WORKDIR /src
COPY . .
ARG SOURCE_COMMIT
RUN cargo rustc --profile production --locked -p reknit --bin reknit -- -C target-feature=+crt-static \
    && install -D target/production/reknit /image/bin/reknit \
    && deploy/package /image/bin/reknit /image/licences \
    && mkdir /image/empty

# The program is static, so the image needs nothing else.
FROM scratch
COPY --from=build /image/bin /usr/local/bin
COPY --from=build /image/licences /usr/local/share/doc/reknit
COPY --from=build --chown=10001:10001 /image/empty /data
COPY --from=build --chown=10001:10001 /image/empty /tmp
USER 10001:10001
VOLUME /data
EXPOSE 8080
# A published port leads to this address. Clients from outside the container need tokens and TLS (REKNIT_TOKENS_FILE, REKNIT_TLS_*), or:
# docker run -p 127.0.0.1:8080:8080 -e REKNIT_INSECURE_CLIENTS=true reknit
ENV PATH=/usr/local/bin REKNIT_DATA_DIR=/data REKNIT_BIND_ADDRESS=0.0.0.0
ENTRYPOINT ["reknit"]
CMD ["serve"]
