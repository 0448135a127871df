# promtool test rules deploy/monitoring/objectives.test.yml
# Expected values are rounded percentages.
rule_files: [objectives.yml]
evaluation_interval: 15s
tests:
  - name: one lost node spends nothing, and 13 minutes without any spend 13 of 43.2
    interval: 1m
    input_series:
      - series: agora_objective_target_ratio{job="agora", instance="1", service="orders", objective="availability"}
        values: 0.999x19 stale
      - series: agora_maintenance{job="agora", instance="1"}
        values: 0x19 stale
      - series: agora_service_up{job="agora", instance="1", service="orders"}
        values: 1x19 stale
      - series: agora_service_up{job="agora", instance="2", service="orders"}
        values: 1x4 0x4 stale
    promql_expr_test:
      - expr: round(sum by (objective) (agora:objective:budget_remaining30d) * 100)
        eval_time: 19m
        exp_samples:
          - { labels: '{objective="availability"}', value: 100 }
      - expr: round(sum by (objective) (agora:objective:budget_remaining30d) * 100)
        eval_time: 32m45s
        exp_samples:
          - { labels: '{objective="availability"}', value: 70 }

  - name: nodes that are stopped in maintenance spend nothing
    interval: 1m
    input_series:
      - series: agora_objective_target_ratio{job="agora", instance="1", service="orders", objective="availability"}
        values: 0.999x9 stale
      - series: agora_maintenance{job="agora", instance="1"}
        values: 0x4 1x4 stale
      - series: agora_service_up{job="agora", instance="1", service="orders"}
        values: 1x9 stale
    promql_expr_test:
      - expr: round(sum by (objective) (agora:objective:budget_remaining30d) * 100)
        eval_time: 30m
        exp_samples:
          - { labels: '{objective="availability"}', value: 100 }

  # slok/sloth#231: five minutes without requests made the budget NaN for 30 days.
  - name: a quiet service has its whole budget
    interval: 1m
    input_series:
      - series: agora_objective_target_ratio{job="agora", instance="1", service="orders", objective="errors"}
        values: 0.999x60
      - series: agora_service_requests_total{job="agora", instance="1", service="orders"}
        values: 0x60
      - series: agora_service_errors_total{job="agora", instance="1", service="orders"}
        values: 0x60
    promql_expr_test:
      - expr: round(sum by (objective) (agora:objective:budget_remaining30d) * 100)
        eval_time: 30m
        exp_samples:
          - { labels: '{objective="errors"}', value: 100 }
      - expr: round(sum by (objective) (agora:objective:burn_rate1h) * 100)
        eval_time: 30m
        exp_samples:
          - { labels: '{objective="errors"}', value: 0 }

  # slok/sloth#332: ratios were averaged.
  - name: five errors at night weigh as five of 10,000 requests, across nodes and a restart
    interval: 1m
    input_series:
      - series: agora_objective_target_ratio{job="agora", instance="1", service="orders", objective="errors"}
        values: 0.999x60
      - series: agora_service_requests_total{job="agora", instance="1", service="orders"}
        values: 0x9 5x9 0x40
      - series: agora_service_errors_total{job="agora", instance="1", service="orders"}
        values: 0x9 5x9 0x40
      - series: agora_service_requests_total{job="agora", instance="2", service="orders"}
        values: 0x29 9995x30
    promql_expr_test:
      - expr: round(sum by (objective) (agora:objective:budget_remaining30d) * 100)
        eval_time: 50m
        exp_samples:
          - { labels: '{objective="errors"}', value: 50 }
      - expr: round(sum by (objective) (agora:objective:burn_rate1h) * 100)
        eval_time: 50m
        exp_samples:
          - { labels: '{objective="errors"}', value: 50 }

  - name: each limit of latency has its own budget, which can be overdrawn
    interval: 1m
    input_series:
      - series: agora_objective_target_ratio{job="agora", instance="1", service="orders", objective="latency_p95"}
        values: 0.95x60
      - series: agora_objective_target_ratio{job="agora", instance="1", service="orders", objective="latency_p99"}
        values: 0.99x60
      - series: agora_service_timed_total{job="agora", instance="1", service="orders"}
        values: 0+100x60
      - series: agora_service_slow_total{job="agora", instance="1", service="orders", over="0.5"}
        values: 0+4x60
      - series: agora_service_slow_total{job="agora", instance="1", service="orders", over="1"}
        values: 0+2x60
    promql_expr_test:
      - expr: round(sum by (objective) (agora:objective:budget_remaining30d) * 100)
        eval_time: 30m
        exp_samples:
          - { labels: '{objective="latency_p95"}', value: 20 }
          - { labels: '{objective="latency_p99"}', value: -100 }
      - expr: round(sum by (objective) (agora:objective:achieved30d) * 100)
        eval_time: 30m
        exp_samples:
          - { labels: '{objective="latency_p95"}', value: 96 }
          - { labels: '{objective="latency_p99"}', value: 98 }
