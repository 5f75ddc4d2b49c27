kind: opcua
url: http://plc
