# For `promtool test rules`: the alerts that combine series fire for a troubled mesh, and not for a sound one.
rule_files: [../../cluster-config/prometheus-rules.yaml]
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
