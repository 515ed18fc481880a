rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="reknit", instance="node1:8080"}', values: "1 1 0 0 0 0" }
      - { series: 'reknit_members{job="reknit", instance="node2:8080", state="down"}', values: "0x2 1x20" }
      - { series: 'reknit_disk_full{job="reknit", instance="node3:8080"}', values: "0 0 1 1 1 1 0 0" }
      - { series: 'reknit_http_requests_total{job="reknit", instance="node2:8080", code="200"}', values: "0+600x30" }
      - { series: 'reknit_http_requests_total{job="reknit", instance="node2:8080", code="503"}', values: "0+60x30" }
      - { series: 'reknit_divergence_age_seconds{job="reknit", instance="node2:8080", peer="node3"}', values: "0 0 60+60x20" }
    alert_rule_test:
      - eval_time: 8m
        alertname: ReknitDiverged
        exp_alerts: []
      - eval_time: 14m
        alertname: ReknitDiverged
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, instance: "node2:8080", peer: node3 }
            exp_annotations: { summary: "node2:8080 and node3 are both up, but have had different data for more than five minutes." }
      - eval_time: 1m
        alertname: ReknitNodeUnreachable
        exp_alerts: []
      - eval_time: 4m
        alertname: ReknitNodeUnreachable
        exp_alerts:
          - exp_labels: { severity: page, job: reknit, instance: "node1:8080" }
            exp_annotations: { summary: "node1:8080 cannot be reached. The other nodes continue. See 'Members' in docs/operations.md." }
      - eval_time: 10m
        alertname: ReknitMemberDown
        exp_alerts: []
      - eval_time: 15m
        alertname: ReknitMemberDown
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit }
            exp_annotations: { summary: "A member has been down for ten minutes. Start it, or remove it if it will not return." }
      - eval_time: 4m
        alertname: ReknitDiskFull
        exp_alerts:
          - exp_labels: { severity: page, job: reknit, instance: "node3:8080" }
            exp_annotations: { summary: "The disk of node3:8080 is full. The node takes no values, and accepts writes again once there is space." }
      - eval_time: 7m
        alertname: ReknitDiskFull
        exp_alerts: []
      - eval_time: 20m
        alertname: ReknitOverloaded
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, instance: "node2:8080" }
            exp_annotations: { summary: "node2:8080 refuses more than 5 % of its requests." }
