kind: nagios
poll_interval: 1m
timeout: 60s
program: /usr/lib/nagios/plugins/check_http
arguments: |
  --hostname=$HOSTADDRESS$
  --authorization=$LOGIN$
environment: HOSTADDRESS=192.0.2.10
secret_environment: LOGIN=monitor:change-me
encoding: utf-8
