kind: prometheus
url: http://192.0.2.10:9100/metrics
job: node
instance: web-1
labels: "env=production, rack=7"
honor_labels: false
metric_relabel_configs: ""
profile: ""
keep_series: false
metrics: "node_*, up, !node_scrape_*"
max_series: 20000
token: secret
user: ""
password: ""
ca: ""
server_name: ""
honor_timestamps: true
client_certificate: ""
client_key: ""
insecure_skip_verify: false
legacy_tls: false
