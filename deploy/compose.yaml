# Starts three nodes, Prometheus and Grafana: REKNIT_CLUSTER_SECRET=$(openssl rand -hex 32) docker compose -f deploy/compose.yaml up --build
# All ports are published on this host only. The nodes accept clients without tokens (REKNIT_INSECURE_CLIENTS).
# Redis clients in containers use node1:6379 to node3:6379 as Sentinels. For Sentinel clients on this host, give each node its
# published port instead, as in REKNIT_REDIS_ADVERTISE_ADDRESS: 127.0.0.1:6381.
x-node: &node
  build: { context: .., dockerfile: deploy/Dockerfile }
  image: reknit
  restart: on-failure
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, reknit, --node, "http://127.0.0.1:8080", status]
    interval: 10s
    timeout: 5s
x-environment: &environment
  REKNIT_INSECURE_CLIENTS: "true"
  REKNIT_CLUSTER_SECRET: ${REKNIT_CLUSTER_SECRET:?set it to 32 random bytes or more, such as the output of `reknit secret`}
  REKNIT_SEED_NODES: node1:8080,node2:8080,node3:8080
  REKNIT_REDIS_PORT: "6379"
  REKNIT_LOG_FORMAT: json

services:
  node1:
    <<: *node
    environment: { <<: *environment, REKNIT_NODE_ID: node1, REKNIT_ADVERTISE_ADDRESS: "node1:8080" }
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:6381:6379"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    environment: { <<: *environment, REKNIT_NODE_ID: node2, REKNIT_ADVERTISE_ADDRESS: "node2:8080" }
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:6382:6379"]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    environment: { <<: *environment, REKNIT_NODE_ID: node3, REKNIT_ADVERTISE_ADDRESS: "node3:8080" }
    ports: ["127.0.0.1:8083:8080", "127.0.0.1:6383:6379"]
    volumes: ["node3:/data"]
  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
  grafana:
    image: grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment: { GF_AUTH_ANONYMOUS_ENABLED: "true", GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer }
    volumes: ["./grafana/provisioning:/etc/grafana/provisioning:ro", "./grafana/reknit.json:/var/lib/grafana/dashboards/reknit.json:ro"]

volumes: { node1: , node2: , node3: , prometheus: }
