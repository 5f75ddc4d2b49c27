kind: logfile
path: /var/log/app/*.log
format: pattern
pattern: '^(?P<time>\S+ \S+) (?P<severity>\w+) \[(?P<thread>[^\]]*)\] (?s:(?P<message>.*))$'
time_layout: "2006-01-02 15:04:05,000"
multiline: '^\d{4}-\d\d-\d\d '
from_beginning: false
timezone: Europe/Berlin
source: app.example.org
encoding: utf-8
date_order: ymd
member: ""
shipper_formats: true
