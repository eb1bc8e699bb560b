# Alerts for a mesh whose nodes Prometheus scrapes as the job "weft", and its servers for buildx as "weft-server".
# The thresholds are starting points.
groups:
  - name: weft
    rules:
      - alert: WeftNodeDown
        expr: up{job="weft"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not answer.'
      - alert: WeftNodeUnhealthy
        expr: weft_node_healthy == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot run steps. weft mesh status has the reason.'
      - alert: WeftDiskFull
        expr: weft_disk_full == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot free enough disk space, and accepts no stages.'
      - alert: WeftNodeMemoryHigh
        expr: weft_resident_memory_bytes > 2 * 1024 ^ 3
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The weft process on {{ $labels.instance }} uses more than 2 GiB.'
      - alert: WeftCertificateExpiring
        expr: weft_certificate_end_seconds - time() < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.instance }} was not renewed, and expires within a week.'
      - alert: WeftRequestsRefused
        expr: rate(weft_refused_total[5m]) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.instance }} keeps rejecting requests ({{ $labels.reason }}). Its log has samples.'
      - alert: WeftLedgerNoQuorum
        expr: weft_ledger_quorum == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The voter {{ $labels.instance }} has no quorum.'
      - alert: WeftLedgerNearlyFull
        expr: weft_ledger_database_used_bytes / weft_ledger_quota_bytes > 0.8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The ledger on {{ $labels.instance }} uses over 80% of its quota.'
      # Renewing it takes an operator, so the alert comes earlier than that of other certificates.
      - alert: WeftLedgerCertificateExpiring
        expr: weft_ledger_certificate_end_seconds - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The ledger certificate of {{ $labels.instance }} expires within 30 days, or is unreadable. Renew it.'
      # A node counts at most one failed lookup a minute, and retries a failed write for about half an hour.
      - alert: WeftRemoteCacheFailing
        expr: increase(weft_remote_cache_total{outcome="error"}[15m]) >= 3
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps failing to read or write the remote cache. Its log has the reason.'
      - alert: WeftPolicyNotEnforced
        expr: weft_policy_problems > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot enforce all of the policy. `weft mesh policy` has the reason.'
      - alert: WeftBuildsFailing
        expr: >-
          sum by (job) (increase(weft_builds_total{outcome=~"failed|lost"}[30m])) >= 5
          > 0.5 * sum by (job) (increase(weft_builds_total[30m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Most builds fail. See weft mesh builds.'
      - alert: WeftQueueSlow
        expr: histogram_quantile(0.9, sum by (job, le) (rate(weft_queue_wait_seconds_bucket[15m]))) > 300
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A tenth of the steps wait over 5 minutes. Add slots or nodes.'
      - alert: WeftStagesSlow
        expr: histogram_quantile(0.5, sum by (job, instance, le) (rate(weft_stage_seconds_bucket[1h]))) > 300
        for: 1h
        labels: {severity: info}
        annotations:
          summary: 'Half of the stages on {{ $labels.instance }} take over 5 minutes.'
      - alert: WeftCacheHitsLow
        expr: >-
          sum by (job) (increase(weft_cache_misses_total[6h])) >= 500
          > 9 * sum by (job) (increase(weft_cache_hits_total[6h]))
        for: 1h
        labels: {severity: info}
        annotations:
          summary: 'The cache hit rate is below 10%. weft mesh builds BUILD has the reasons.'
  - name: weft-server
    rules:
      - alert: WeftServerDown
        expr: up{job="weft-server"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The server {{ $labels.instance }} does not answer.'
      - alert: WeftServerMeshUnreachable
        expr: weft_server_mesh_reachable == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The server {{ $labels.instance }} cannot use its mesh. Its /health has the reason.'
      - alert: WeftServerCertificateExpiring
        expr: weft_server_certificate_end_seconds - time() < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of the server {{ $labels.instance }} expires within a week.'
      - alert: WeftServerNearBuildLimit
        expr: weft_server_builds_running / weft_server_builds_limit > 0.8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The server {{ $labels.instance }} runs over 80% of the builds that it may. Add servers or workers.'
      # A caller reaches its share before the server reaches its limit.
      - alert: WeftServerBuildsRefused
        expr: increase(weft_server_refused_total{reason="limit"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The server {{ $labels.instance }} refused builds above a limit. Its log names the caller.'
      - alert: WeftServerRequestsRefused
        expr: rate(weft_server_refused_total{reason!="limit"}[5m]) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: 'The server {{ $labels.instance }} keeps refusing requests ({{ $labels.reason }}). See its log.'
      - alert: WeftServerBuildsFailing
        expr: >-
          sum without (outcome) (increase(weft_server_builds_total{outcome="failed"}[30m])) >= 5
          > sum without (outcome) (increase(weft_server_builds_total{outcome!="cancelled"}[30m])) / 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Most builds of the server {{ $labels.instance }} fail. See its log.'
      - alert: WeftServerDiskFull
        expr: weft_server_disk_free_bytes < 256 * 1024 ^ 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The server {{ $labels.instance }} has under 256 MiB of free disk space.'
      - alert: WeftServerMemoryHigh
        expr: weft_server_resident_memory_bytes > 4 * 1024 ^ 3
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The server {{ $labels.instance }} uses more than 4 GiB.'
