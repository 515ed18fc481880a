global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: reknit
    static_configs:
      - targets: [node1:8080, node2:8080, node3:8080]
    # If the nodes need tokens, create one with the scope `read` and put it into this file. They take it only over TLS.
    # authorization: { credentials_file: /etc/prometheus/reknit.token }
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/ca.pem }
