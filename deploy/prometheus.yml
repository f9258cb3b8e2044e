global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: holdfast
    static_configs:
      - targets: [kafka-1:9095, kafka-2:9095, kafka-3:9095]
    # For a cluster without logins, remove the rest.
    scheme: https
    tls_config:
      ca_file: holdfast-ca.pem
    authorization:
      credentials_file: holdfast-metrics-token
