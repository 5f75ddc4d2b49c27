kind: exec
poll_interval: 1m
timeout: 10s
program: /var/lib/banyan/exec/room
arguments: |
  --bus
  /dev/i2c-1
environment: ROOM=north
secret_environment: KEY=change-me
points: |
  temperature:float64:°C
  door_open:bool
  motions:int64
  name:string
  uptime:duration
  since:time
encoding: utf-8
