kind: modbus
address: 192.0.2.10:502
unit: 7
profile: meter
poll_interval: 10s
framing: tcp
serial_device: ""
serial_parameters: 19200 8E1
connect_delay: 0s
request_pause: 0s
request_timeout: 0s
write_function: auto
check_unit: true
check_transaction: true
share_connection: true
encoding: utf-8
