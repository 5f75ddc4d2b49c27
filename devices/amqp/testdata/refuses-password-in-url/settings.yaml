kind: amqp
url: amqp://a:b@broker
queue: q
