kind: coap
url: coap://sensor
psk_identity: a
psk: b
