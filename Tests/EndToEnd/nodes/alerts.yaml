# For `promtool test rules`: the alerts that combine series fire for a troubled mesh, and not for a sound one.
rule_files: [../../../cluster-config/prometheus-rules.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'weft_builds_total{job="troubled",outcome="failed"}', values: 0+3x180}
      - {series: 'weft_builds_total{job="sound",outcome="failed"}', values: 0+1x180}
      - {series: 'weft_builds_total{job="troubled",outcome="succeeded"}', values: 0+1x180}
      - {series: 'weft_builds_total{job="sound",outcome="succeeded"}', values: 0+3x180}
      - {series: 'weft_cache_misses_total{job="troubled"}', values: 0+20x180}
      - {series: 'weft_cache_misses_total{job="sound"}', values: 0+20x180}
      - {series: 'weft_cache_hits_total{job="troubled",source="repo"}', values: 0+1x180}
      - {series: 'weft_cache_hits_total{job="sound",source="repo"}', values: 0+5x180}
      - {series: 'weft_queue_wait_seconds_bucket{job="troubled",le="300"}', values: 0+1x180}
      - {series: 'weft_queue_wait_seconds_bucket{job="sound",le="300"}', values: 0+19x180}
      - {series: 'weft_queue_wait_seconds_bucket{job="troubled",le="900"}', values: 0+20x180}
      - {series: 'weft_queue_wait_seconds_bucket{job="sound",le="900"}', values: 0+20x180}
      - {series: 'weft_queue_wait_seconds_bucket{job="troubled",le="+Inf"}', values: 0+20x180}
      - {series: 'weft_queue_wait_seconds_bucket{job="sound",le="+Inf"}', values: 0+20x180}
      - {series: 'weft_stage_seconds_bucket{job="troubled",le="300"}', values: 0+1x180}
      - {series: 'weft_stage_seconds_bucket{job="sound",le="300"}', values: 0+19x180}
      - {series: 'weft_stage_seconds_bucket{job="troubled",le="900"}', values: 0+20x180}
      - {series: 'weft_stage_seconds_bucket{job="sound",le="900"}', values: 0+20x180}
      - {series: 'weft_stage_seconds_bucket{job="troubled",le="+Inf"}', values: 0+20x180}
      - {series: 'weft_stage_seconds_bucket{job="sound",le="+Inf"}', values: 0+20x180}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples: [{labels: '{job="troubled"}', value: 4}]
  # A remote cache that failed for two minutes fires no alert, nor does one with rare errors, or a renewed certificate.
  - interval: 1m
    input_series:
      - {series: 'weft_remote_cache_total{instance="troubled",outcome="error"}', values: '0x150 1+1x29'}
      - {series: 'weft_remote_cache_total{instance="recovered",outcome="error"}', values: '0x165 6 12x13'}
      - {series: 'weft_remote_cache_total{instance="sound",outcome="error"}', values: '0+0.1x180'}
      - {series: 'weft_remote_cache_total{instance="sound",outcome="miss"}', values: '0+50x180'}
      - {series: 'weft_ledger_certificate_end_seconds{instance="troubled"}', values: '2500000x180'}
      - {series: 'weft_ledger_certificate_end_seconds{instance="unreadable"}', values: '0x180'}
      - {series: 'weft_ledger_certificate_end_seconds{instance="recovered"}', values: '2500000x170 31000000x9'}
      - {series: 'weft_ledger_certificate_end_seconds{instance="sound"}', values: '2700000x180'}
      - {series: 'weft_policy_problems{instance="troubled"}', values: '0x160 1x19'}
      - {series: 'weft_policy_problems{instance="sound"}', values: '0x175 1x4'}
    promql_expr_test:
      - expr: count by (instance, alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{instance="troubled",alertname="WeftRemoteCacheFailing"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftPolicyNotEnforced"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftLedgerCertificateExpiring"}', value: 1}
          - {labels: '{instance="unreadable",alertname="WeftLedgerCertificateExpiring"}', value: 1}
  # Each fault of a server fires one alert. A sound server fires none, nor does one that is replaced.
  - interval: 1m
    input_series:
      - {series: 'up{instance="sound",job="weft-server"}', values: '1x180'}
      - {series: 'up{instance="troubled",job="weft-server"}', values: '0x180'}
      - {series: 'up{instance="replaced",job="weft-server"}', values: '1x177 0x2'}
      - {series: 'weft_server_mesh_reachable{instance="sound"}', values: '1x180'}
      - {series: 'weft_server_mesh_reachable{instance="troubled"}', values: '0x180'}
      - {series: 'weft_server_mesh_reachable{instance="replaced"}', values: '1x177 0x2'}
      - {series: 'weft_server_certificate_end_seconds{instance="sound",certificate="tls"}', values: '700000x180'}
      - {series: 'weft_server_certificate_end_seconds{instance="troubled",certificate="tls"}', values: '500000x180'}
      - {series: 'weft_server_builds_running{instance="sound"}', values: '800x180'}
      - {series: 'weft_server_builds_running{instance="troubled"}', values: '900x180'}
      - {series: 'weft_server_builds_limit{instance="sound"}', values: '1024x180'}
      - {series: 'weft_server_builds_limit{instance="troubled"}', values: '1024x180'}
      - {series: 'weft_server_refused_total{instance="sound",reason="denied"}', values: '0x177 50x2'}
      - {series: 'weft_server_refused_total{instance="troubled",reason="denied"}', values: '0+1x180'}
      - {series: 'weft_server_refused_total{instance="sound",reason="limit"}', values: '0x100 1x79'}
      - {series: 'weft_server_refused_total{instance="troubled",reason="limit"}', values: '0x177 1x2'}
      - {series: 'weft_server_builds_total{instance="sound",outcome="failed"}', values: '0+1x180'}
      - {series: 'weft_server_builds_total{instance="sound",outcome="succeeded"}', values: '0+2x180'}
      - {series: 'weft_server_builds_total{instance="troubled",outcome="failed"}', values: '0+2x180'}
      - {series: 'weft_server_builds_total{instance="troubled",outcome="succeeded"}', values: '0+1x180'}
      - {series: 'weft_server_builds_total{instance="troubled",outcome="cancelled"}', values: '0+9x180'}
      - {series: 'weft_server_builds_total{instance="replaced",outcome="failed"}', values: '0x160 2x19'}
      - {series: 'weft_server_disk_free_bytes{instance="sound"}', values: '500000000x180'}
      - {series: 'weft_server_disk_free_bytes{instance="troubled"}', values: '100000000x180'}
      - {series: 'weft_server_resident_memory_bytes{instance="sound"}', values: '3000000000x180'}
      - {series: 'weft_server_resident_memory_bytes{instance="troubled"}', values: '5000000000x180'}
    promql_expr_test:
      - expr: count by (instance, alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{instance="troubled",alertname="WeftServerDown"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerMeshUnreachable"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerCertificateExpiring"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerNearBuildLimit"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerBuildsRefused"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerRequestsRefused"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerBuildsFailing"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerDiskFull"}', value: 1}
          - {labels: '{instance="troubled",alertname="WeftServerMemoryHigh"}', value: 1}
