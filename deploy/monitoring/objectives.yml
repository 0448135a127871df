# Recording rules for the objectives, described in ../docs/objectives.md. Each job is one cluster.
groups:
  - name: agora-objectives
    # The sums over 30 days multiply by this interval.
    interval: 15s
    rules:
      # These two keep their last values while no node responds.
      - record: agora:objective:target
        expr: max by (job, service, objective) (agora_objective_target_ratio) or agora:objective:target
      - record: agora:maintenance:active
        expr: max by (job) (agora_maintenance) or agora:maintenance:active

      - record: agora:service:down
        expr: |
          1 - max by (job, service) (agora_service_up)
          or group by (job, service) (agora:objective:target) - on (job) group_left agora:maintenance:active

      - record: agora:objective_bad:rate5m
        labels: { objective: availability }
        expr: avg_over_time(agora:service:down[5m])
      - record: agora:objective_total:rate5m
        labels: { objective: availability }
        expr: group by (job, service) (agora:service:down)
      - record: agora:objective_bad:rate5m
        labels: { objective: errors }
        expr: sum by (job, service) (rate(agora_service_errors_total[5m]))
      - record: agora:objective_total:rate5m
        labels: { objective: errors }
        expr: sum by (job, service) (rate(agora_service_requests_total[5m]))
      - record: agora:objective_bad:rate5m
        labels: { objective: latency_p95 }
        expr: sum by (job, service) (rate(agora_service_slow_total{over="0.5"}[5m]))
      - record: agora:objective_total:rate5m
        labels: { objective: latency_p95 }
        expr: sum by (job, service) (rate(agora_service_timed_total[5m]))
      - record: agora:objective_bad:rate5m
        labels: { objective: latency_p99 }
        expr: sum by (job, service) (rate(agora_service_slow_total{over="1"}[5m]))
      - record: agora:objective_total:rate5m
        labels: { objective: latency_p99 }
        expr: agora:objective_total:rate5m{objective="latency_p95"}

      # Sums are divided, so that a quiet hour weighs less than a busy one. Without requests, nothing is spent.
      - record: agora:objective:burn_rate1h
        expr: |
          sum_over_time(agora:objective_bad:rate5m[1h]) / (sum_over_time(agora:objective_total:rate5m[1h]) > 0)
            / (1 - agora:objective:target)
          or 0 * agora:objective:target
      - record: agora:objective:achieved30d
        expr: |
          1 - sum_over_time(agora:objective_bad:rate5m[30d]) / (sum_over_time(agora:objective_total:rate5m[30d]) > 0)
      - record: agora:objective:down_seconds30d
        labels: { objective: availability }
        expr: 15 * sum_over_time(agora:service:down[30d])
      - record: agora:objective:budget_remaining30d
        expr: |
          1 - (agora:objective:down_seconds30d / (30 * 86400) or 1 - agora:objective:achieved30d or 0 * agora:objective:target)
            / (1 - agora:objective:target)
