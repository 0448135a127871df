# promtool test rules alerts.test.yml
# Each test lists all alerts that fire after 20 minutes. ../tests/alert_rules.py tests each rule alone.
rule_files: [alerts.yml]
tests:
  - name: a maintenance hides what is expected, also after the nodes have stopped
    interval: 1m
    input_series:
      - {series: 'agora_alerts_quiet{job="agora",instance="a"}', values: 1 1 stale}
      - {series: 'up{job="agora",instance="a"}', values: 0x30}
      - {series: 'agora_member_lost{role="voter",job="agora",instance="a"}', values: 1x30}
      - {series: 'agora_disk_guard{job="agora",instance="a"}', values: 1x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="WritesRefused"}', value: 1}
  - name: two nodes that miss the same one raise one alert
    interval: 1m
    input_series:
      - {series: 'agora_member_lost{node="3",role="voter",job="agora",instance="a"}', values: 1x30}
      - {series: 'agora_member_lost{node="3",role="voter",instance="b",job="agora"}', values: 1x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="NodeLost"}', value: 1}
  - name: between the two thresholds
    interval: 1m
    input_series:
      - {series: 'agora_service_errors_total{service="shop",job="agora",instance="a"}', values: 0+20x30}
      - {series: 'agora_service_requests_total{service="shop",job="agora",instance="a"}', values: 0+1000x30}
      - {series: 'process_cpu_seconds_total{job="agora",instance="a"}', values: 0+90x30}
      - {series: 'agora_cpu_limit_cores{job="agora",instance="a"}', values: 2x30}
      - {series: 'process_resident_memory_bytes{job="agora",instance="a"}', values: 85x30}
      - {series: 'agora_memory_limit_bytes{job="agora",instance="a"}', values: 100x30}
      - {series: 'agora_disk_free_bytes{job="agora",instance="a"}', values: 15x30}
      - {series: 'agora_disk_size_bytes{job="agora",instance="a"}', values: 100x30}
      - {series: 'agora_member_lag_entries{job="agora",instance="a"}', values: 2000x30}
      - {series: 'agora_feed_lag_entries{job="agora",instance="a"}', values: 2000x30}
      - {series: 'agora_actor_mailbox_depth{job="agora",instance="a"}', values: 200x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ErrorRateElevated"}', value: 1}
          - {labels: '{alertname="CpuElevated"}', value: 1}
          - {labels: '{alertname="MemoryElevated"}', value: 1}
          - {labels: '{alertname="DiskLow"}', value: 1}
          - {labels: '{alertname="FollowerLag"}', value: 1}
          - {labels: '{alertname="FeedLag"}', value: 1}
          - {labels: '{alertname="MailboxDepth"}', value: 1}
  - name: slow orders, with the bound as Prometheus 3 writes it
    interval: 1m
    input_series:
      - {series: 'http_request_duration_seconds_bucket{method="POST",route="/api/v2/carts/{cart_id}/checkout",status_code="201",le="3.0",job="agora",instance="a"}', values: 0+90x30}
      - {series: 'http_request_duration_seconds_bucket{method="POST",route="/api/v2/carts/{cart_id}/checkout",status_code="201",le="0.35",job="agora",instance="a"}', values: 0+50x30}
      - {series: 'http_request_duration_seconds_count{method="POST",route="/api/v2/carts/{cart_id}/checkout",status_code="201",job="agora",instance="a"}', values: 0+100x30}
      - {series: 'agora_service_slow_total{service="orders",over="1",job="agora",instance="a"}', values: 0+20x30}
      - {series: 'agora_service_timed_total{service="orders",job="agora",instance="a"}', values: 0+100x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="LatencyHigh"}', value: 1}
          - {labels: '{alertname="LatencyElevated"}', value: 1}
          - {labels: '{alertname="OrdersSlow"}', value: 1}
  - name: a new shop without a backup, and a short-lived certificate of ACME
    interval: 1m
    input_series:
      - {series: 'agora_raft_is_leader{job="agora",instance="a"}', values: 1x30}
      - {series: 'agora_backup_success_timestamp_seconds{job="agora",instance="a"}', values: 0x30}
      - {series: 'agora_backup_archive_success_timestamp_seconds{job="agora",instance="a"}', values: 0x30}
      - {series: 'agora_certificate_expiry_timestamp_seconds{certificate="acme",job="agora",instance="a"}', values: 500000x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
