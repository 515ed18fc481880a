rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'reknit_peer_refused{job="reknit", instance="hub:8080", member="north", cause="unknown-authority"}', values: "1x10" }
      - { series: 'reknit_peer_refused{job="reknit", instance="hub:8080", member="hub", cause="wrong-secret"}', values: "0x10" }
      - { series: 'reknit_problems{job="reknit", instance="hub:8080", member="south", kind="name-unresolved"}', values: "1x10" }
    alert_rule_test:
      - eval_time: 6m
        alertname: ReknitConnectionRefused
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, instance: "hub:8080", member: north, cause: unknown-authority }
            exp_annotations: { summary: "north runs, but has no connection with hub:8080 (unknown-authority). `reknit status` there has the remedy." }
      - eval_time: 6m
        alertname: ReknitNameUnresolved
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, instance: "hub:8080", member: south }
            exp_annotations: { summary: "hub:8080 cannot look up the host name of south. Check its name servers." }
  - interval: 1m
    input_series:
      - { series: 'up{job="reknit", instance="node1:8080"}', values: "1 1 0 0 0 0" }
      - { series: 'reknit_member_down{job="reknit", instance="node1:8080", member="shop"}', values: "0x2 1x20" }
      - { series: 'reknit_member_down{job="reknit", instance="node2:8080", member="shop"}', values: "0x2 1x20" }
      - { series: 'reknit_member_down{job="reknit", instance="node1:8080", member="node3"}', values: "0x2 1x20" }
      - { series: 'reknit_member_down{job="reknit", instance="node2:8080", member="node3"}', values: "0x2 1x20" }
      - { series: 'reknit_member_down{job="reknit", instance="node3:8080", member="node1"}', values: "0x2 1x20" }
      - { series: 'reknit_member_down{job="reknit", instance="node2:8080", member="node1"}', values: "0x22" }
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
          - exp_labels: { severity: ticket, job: reknit, member: shop }
            exp_annotations: { summary: "shop has been down for ten minutes. Start it, or remove it if it will not return." }
          - exp_labels: { severity: ticket, job: reknit, member: node3 }
            exp_annotations: { summary: "node3 has been down for ten minutes. Start it, or remove it if it will not return." }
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
  - interval: 1m
    input_series:
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node3", kind="records-lost"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node3", kind="disk-repaired"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node3", kind="clock-wrong"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node3", kind="certificate-expiring"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node3", kind="certificate-expired"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node3", kind="settings-differ"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node2:8080", member="node3", kind="clock-wrong"}', values: "1x20" }
      - { series: 'reknit_problems{job="reknit", instance="node1:8080", member="node1", kind="clock-wrong"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 16m
        alertname: ReknitDataDamaged
        exp_alerts:
          - exp_labels: { severity: page, job: reknit, member: node3, kind: records-lost }
            exp_annotations: { summary: "node3 has missing or damaged rows (records-lost). Start the members that are down. Write lost keys again, or restore them from a backup." }
      - eval_time: 16m
        alertname: ReknitDiskRepaired
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, member: node3 }
            exp_annotations: { summary: "node3 has repaired its damaged store. Check or replace its disk, and then delete reknit.redb.damaged-* in its data_dir." }
      - eval_time: 16m
        alertname: ReknitClockWrong
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, member: node3, kind: clock-wrong }
            exp_annotations: { summary: "The clock of node3 differs from others (clock-wrong). `reknit status` tells by how much. Compare it with the true time, and correct it." }
      - eval_time: 16m
        alertname: ReknitCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, member: node3, kind: certificate-expiring }
            exp_annotations: { summary: "The certificate of node3, or of its authority, expires within two weeks. Renew it, and reload the node." }
      - eval_time: 16m
        alertname: ReknitCertificateExpired
        exp_alerts:
          - exp_labels: { severity: page, job: reknit, member: node3, kind: certificate-expired }
            exp_annotations: { summary: "The certificate of node3, or of its authority, has expired, so new connections fail. Renew it, and reload the node." }
      - eval_time: 16m
        alertname: ReknitMembersApart
        exp_alerts:
          - exp_labels: { severity: ticket, job: reknit, member: node3, kind: settings-differ }
            exp_annotations: { summary: "node3 exchanges no data with some members (settings-differ). Give all the same policies, placement rules and release." }
