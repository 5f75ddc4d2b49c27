kind: mqtt
url: mqtt://192.0.2.10:1883
client_id: ""
user: ""
password: ""
ca: ""
profile: ""
topics: "plant/#, weather/+/temperature"
max_topics: 1000
sparkplug: ""
host_id: ""
mqtt_version: auto
client_certificate: ""
client_key: ""
insecure_skip_verify: false
legacy_tls: false
