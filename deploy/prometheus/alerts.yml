groups:
  - name: reknit
    rules:
      - alert: ReknitNodeUnreachable
        expr: up{job="reknit"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} cannot be reached. The other nodes continue. See 'Members' in docs/operations.md."
      - alert: ReknitNodeStuck
        expr: reknit_node_answers == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} answers HTTP, but its main loop does not respond. Its disk may hang, or it is overloaded."
      - alert: ReknitMemberDown
        # Most of the scraped nodes must agree, because one that is cut off sees all others as down.
        expr: avg by (job, member) (reknit_member_down) > 0.5
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.member }} has been down for ten minutes. Start it, or remove it if it will not return."
      - alert: ReknitPartitionUnserved
        expr: max by (job) (reknit_partitions_unserved) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "No node serves some partitions, so their keys cannot be reached. `reknit partitions` shows what is missing."
      - alert: ReknitPartitionIncomplete
        expr: max by (job) (reknit_partitions_incomplete) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "Some partitions have had fewer replicas than they should for 15 minutes. `reknit partitions` shows what they wait for."
      - alert: ReknitDiskFull
        expr: reknit_disk_full == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full. The node takes no values, and accepts writes again once there is space."
      - alert: ReknitLimitNear
        expr: reknit_limit_used_ratio > 0.8
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has used more than 80 % of the limit '{{ $labels.limit }}'. See docs/limits.md."
      - alert: ReknitDiverged
        expr: reknit_divergence_age_seconds > 300
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.peer }} are both up, but have had different data for more than five minutes."
      - alert: ReknitCorruption
        expr: reknit_quarantined > 0 or increase(reknit_corrupt_reads_total[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: "Records on {{ $labels.instance }} fail their checksum. They are repaired from peers, but the disk may be failing."
      - alert: ReknitDiskRepaired
        expr: max by (job, member) (reknit_problems{kind="disk-repaired"}) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.member }} has repaired its damaged store. Check or replace its disk, and then delete reknit.redb.damaged-* in its data_dir."
      - alert: ReknitDataDamaged
        expr: max by (job, member, kind) (reknit_problems{kind=~"records-corrupt|records-lost|rows-unrepaired"}) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.member }} has missing or damaged rows ({{ $labels.kind }}). Start the members that are down. Write lost keys again, or restore them from a backup."
      - alert: ReknitClockWrong
        expr: max by (job, member, kind) (reknit_problems{kind=~"clock-wrong|clock-disputed"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The clock of {{ $labels.member }} differs from others ({{ $labels.kind }}). `reknit status` tells by how much. Compare it with the true time, and correct it."
      - alert: ReknitCertificateExpiring
        expr: max by (job, member, kind) (reknit_problems{kind="certificate-expiring"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The certificate of {{ $labels.member }}, or of its authority, expires within two weeks. Renew it, and reload the node."
      - alert: ReknitCertificateExpired
        expr: max by (job, member, kind) (reknit_problems{kind="certificate-expired"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The certificate of {{ $labels.member }}, or of its authority, has expired, so new connections fail. Renew it, and reload the node."
      - alert: ReknitMembersApart
        expr: max by (job, member, kind) (reknit_problems{kind=~"settings-differ|level-differs"}) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.member }} exchanges no data with some members ({{ $labels.kind }}). Give all the same policies, placement rules and release."
      - alert: ReknitOverloaded
        expr: >
          sum by (job, instance) (rate(reknit_http_requests_total{code="503"}[5m]))
          / sum by (job, instance) (rate(reknit_http_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} refuses more than 5 % of its requests."
      - alert: ReknitSlow
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(reknit_http_request_duration_seconds_bucket{route="/kv/{*key}"}[5m]))) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "1 % of the requests to {{ $labels.instance }} take longer than a second."
      - alert: ReknitPeersRefused
        expr: >
          increase(reknit_node_events_total{event=~"peer_refused_(wrong_secret|wrong_cluster|peers_need_secret|peers_need_certificate|peers_need_tls|unknown_authority|certificate_.+|id_taken|address_taken|protocol_version)"}[15m]) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} refuses a peer ({{ $labels.event }}). Their configurations do not match."
      - alert: ReknitConnectionRefused
        expr: max by (job, instance, member, cause) (reknit_peer_refused{cause!="other-node"}) > 0
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.member }} runs, but has no connection with {{ $labels.instance }} ({{ $labels.cause }}). `reknit status` there has the remedy."
      - alert: ReknitNameUnresolved
        expr: max by (job, instance, member) (reknit_problems{kind="name-unresolved"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} cannot look up the host name of {{ $labels.member }}. Check its name servers."
