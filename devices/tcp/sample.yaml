kind: tcp
poll_interval: 30s
timeout: 5s
address: mail.example.org:25
wanted: open
tls: false
send: ""
expect: "220 "
expect_pattern: "(?i)esmtp"
read_banner: false
ca: ""
server_name: ""
insecure_skip_verify: false
legacy_tls: false
starttls: ""
encoding: utf-8
