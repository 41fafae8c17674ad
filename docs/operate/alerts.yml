# Prometheus alert rules for Cairn. They expect one scrape job per network, whose name begins with "cairn".
groups:
  - name: cairn-data
    rules:
      - alert: CairnDataLost
        expr: max by (job) (cairn_verdict{verdict="lost"}) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Some data has no online copy. Bring the offline nodes back; cairn status lists them.
      - alert: CairnDataAtRisk
        expr: max by (job) (cairn_network_risk_bytes) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanize }}B have one copy or none. Bring a node back or add one."
      - alert: CairnUnderReplicated
        expr: max by (job) (cairn_network_short_blocks) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: Repair has not finished for six hours. cairn status says why.
      - alert: CairnQuorumLost
        expr: max by (job) (cairn_names_without_quorum) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Names or buckets have no quorum. Bring their nodes back, or run cairn recover.
      - alert: CairnNameForked
        expr: max by (job) (cairn_names_forked) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: A name has two histories. cairn status shows the command that resolves it.
      - alert: CairnBlocksRescued
        expr: sum by (job) (increase(cairn_gc_rescued_blocks_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: Garbage collection found retained blocks without a claim, and kept them. The log names them.
      - alert: CairnBucketQuotaNearlyFull
        expr: >
          max by (job, bucket) (
            (cairn_bucket_bytes + cairn_bucket_noncurrent_bytes + cairn_bucket_upload_bytes) / cairn_bucket_quota_bytes > 0.9
            or (cairn_bucket_objects + cairn_bucket_noncurrent_objects) / cairn_bucket_quota_objects > 0.9
          )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The bucket {{ $labels.bucket }} has used over 90% of its quota. Raise it with cairn s3 quota."

  - name: cairn-nodes
    rules:
      - alert: CairnNodeDown
        expr: up{job=~"cairn.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down, or refuses the token."
      - alert: CairnDiskNearlyFull
        expr: cairn_store_disk_bytes / (cairn_store_capacity_bytes > 0) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used over 90% of its capacity. Add a disk or a node."
      - alert: CairnDiskFailing
        expr: cairn_disk_problems + cairn_store_read_only + cairn_store_full > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A disk of {{ $labels.instance }} is full, read-only or missing. See cairn disk ls."
      - alert: CairnCorruptBlocks
        expr: increase(cairn_damaged_blocks_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} found corrupt blocks. They are repaired, but check its disks."
      - alert: CairnCertificateExpiring
        expr: cairn_tls_certificate_expiry_time_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} has less than 14 days left. Renew it."

  - name: cairn-backups
    rules:
      - alert: CairnBackupFailing
        expr: cairn_backup_consecutive_failures > 0 or cairn_backup_schedules_unreadable == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A scheduled backup on {{ $labels.instance }} keeps failing. cairn backup ls shows the error."
      - alert: CairnBackupOverdue
        expr: cairn_backup_overdue == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The backup {{ $labels.name }} is overdue. Run cairn backup ls on {{ $labels.instance }}."
      # Also covers backups that cron starts, and those of a machine that is off. Adjust the age to yours.
      - alert: CairnBackupOld
        expr: min by (job, name) (cairn_backup_age_seconds) > 8 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The backup {{ $labels.name }} was last saved over 8 days ago."
      - alert: CairnBackupIncomplete
        expr: max by (job, name) (cairn_backup_unread_entries) > 0
        labels: { severity: warning }
        annotations:
          summary: "The backup {{ $labels.name }} could not read some files. cairn backup ls lists them."

  - name: cairn-s3
    rules:
      # 501 answers a call that Cairn does not support, which clients make to probe for features.
      - alert: CairnS3Errors
        expr: >
          sum by (job, instance) (rate(cairn_s3_requests_total{status=~"5..", status!="501"}[5m]))
          / sum by (job, instance) (rate(cairn_s3_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Over 5% of the S3 requests to {{ $labels.instance }} fail. See cairn status."
      # Only operations without a body, whose duration does not depend on the client's link.
      - alert: CairnS3Slow
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(cairn_s3_request_duration_seconds_bucket{operation=~"HeadObject|HeadBucket|DeleteObject"}[5m])
          )) > 2.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Small S3 requests to {{ $labels.instance }} take over 2.5 s. See cairn doctor."
