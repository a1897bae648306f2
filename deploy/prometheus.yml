# Scrapes `tidemark dev`. For a cluster, list the tidemark.http.listener of every broker and controller.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [rules.yml]
scrape_configs:
  - job_name: tidemark
    static_configs:
      - targets: ["127.0.0.1:9404", "127.0.0.1:9405", "127.0.0.1:9406"]
  # The findings of `tidemark doctor`. Each target examines the whole cluster, so list up to three brokers.
  - job_name: tidemark-findings
    metrics_path: /metrics/findings
    static_configs:
      - targets: ["127.0.0.1:9404", "127.0.0.1:9405", "127.0.0.1:9406"]
