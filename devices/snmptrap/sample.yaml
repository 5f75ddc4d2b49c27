kind: snmptrap
listen: "127.0.0.1:0"
communities: "cloudberry, crowberry"
any_community: false
user: traps
auth_protocol: sha256
auth_password: a long word
priv_protocol: aes
priv_password: another long word
users: |
  printer md5 old-password des old-password
engine_id: ""
mibs: mibs
severity: "notice, upsTrapOnBattery=error"
encoding: utf-8
sender_encodings: "192.0.2.7=windows-1252"
