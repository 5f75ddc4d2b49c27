kind: opcua
url: opc.tcp://plc
security: none
user: operator
