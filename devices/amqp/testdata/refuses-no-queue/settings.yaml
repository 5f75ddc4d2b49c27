kind: amqp
url: amqp://broker
user: a
