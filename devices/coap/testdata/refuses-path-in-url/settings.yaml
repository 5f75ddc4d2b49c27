kind: coap
url: coap://sensor/temp
