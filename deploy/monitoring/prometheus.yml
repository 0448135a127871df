# Prometheus 2.42 or later. Keep the rule files beside this one; see ../docs/alerts.md.
global:
  # With longer intervals, a P1 alert takes more than 15 seconds.
  scrape_interval: 2s
  evaluation_interval: 2s
  external_labels:
    # The beginning of the links to the runbooks.
    shop_url: https://shop.example

rule_files: [alerts.yml, objectives.yml]

alerting:
  alertmanagers: [{static_configs: [{targets: ["127.0.0.1:9093"]}]}]

scrape_configs:
  # The rules and dashboards need this name.
  - job_name: agora
    # If the nodes speak HTTPS:
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    authorization:
      # An API key with the permission cluster:read, or the admin key.
      credentials_file: agora.key
    static_configs:
      - targets: ["shop1:8081", "shop2:8081", "shop3:8081"]
