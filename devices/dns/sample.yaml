kind: dns
poll_interval: 30s
timeout: 5s
server: 192.0.2.53
name: www.example.org
type: A
transport: udp
recursion: false
attempts: 2
expected_rcode: NOERROR
expected_answers: |
  192.0.2.80
  192.0.2.81
answers_exactly: true
ca: ""
server_name: ""
insecure_skip_verify: false
legacy_tls: false
