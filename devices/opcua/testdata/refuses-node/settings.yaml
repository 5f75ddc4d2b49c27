kind: opcua
url: opc.tcp://plc
nodes: Boiler
