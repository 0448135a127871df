# Alertmanager with the grouping, reminders and precedence of the built-in evaluator. Fill in the receivers.
route:
  receiver: mail
  group_by: [alertname]
  group_wait: 1s
  group_interval: 1m
  routes:
    - {matchers: [severity=P1], receiver: pager, repeat_interval: 15m}
    - {matchers: [severity=P2], receiver: pager, repeat_interval: 2h}
    - {matchers: [severity=P3], repeat_interval: 1d}
    # Alertmanager forgets its messages after five days.
    - {matchers: [severity=P4], repeat_interval: 5d}

receivers:
  - name: pager
    # pagerduty_configs: [{routing_key_file: /etc/prometheus/pagerduty.key}]
  - name: mail
    # email_configs: [{to: ops@shop.example, from: alerts@shop.example, smarthost: "mail.shop.example:587"}]

inhibit_rules:
  - {source_matchers: [alertname=BackupFailed], target_matchers: [yields_to=BackupFailed]}
  - {source_matchers: [alertname=BlockCacheMisses], target_matchers: [yields_to=BlockCacheMisses], equal: [instance]}
  - {source_matchers: [alertname=CertificateEnding], target_matchers: [yields_to=CertificateEnding], equal: [instance]}
  - {source_matchers: [alertname=CpuHigh], target_matchers: [yields_to=CpuHigh], equal: [instance]}
  - {source_matchers: [alertname=DiskFull], target_matchers: [yields_to=DiskFull], equal: [instance]}
  - {source_matchers: [alertname=ErrorRateHigh], target_matchers: [yields_to=ErrorRateHigh], equal: [instance]}
  - {source_matchers: [alertname=FeedLagHigh], target_matchers: [yields_to=FeedLagHigh]}
  - {source_matchers: [alertname=FollowerLagHigh], target_matchers: [yields_to=FollowerLagHigh]}
  - {source_matchers: [alertname=LatencyHigh], target_matchers: [yields_to=LatencyHigh], equal: [instance]}
  - {source_matchers: [alertname=MailboxFull], target_matchers: [yields_to=MailboxFull]}
  - {source_matchers: [alertname=MemoryHigh], target_matchers: [yields_to=MemoryHigh], equal: [instance]}
  - {source_matchers: [alertname=NoQuorum], target_matchers: [yields_to=NoQuorum]}
  - {source_matchers: [alertname=NodeLost], target_matchers: [yields_to=NodeLost]}
  - {source_matchers: [alertname=PaymentFailures], target_matchers: [yields_to=PaymentFailures]}
  - {source_matchers: [alertname=ProviderKeysUnusable], target_matchers: [yields_to=ProviderKeysUnusable]}
  - {source_matchers: [alertname=TimeInDoubt], target_matchers: [yields_to=TimeInDoubt]}
