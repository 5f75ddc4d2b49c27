// An OPC UA server for the tests: node server.js DIR PORT. It prints its certificate's fingerprint
// when it listens, runs each line of its input as "NAME VALUE STATUS", and ends with its input.
// The status Deleted removes the node, and Text replaces it with one of the type String.
const { createHash } = require('node:crypto');
const { createInterface } = require('node:readline');
const ua = require('node-opcua');

const [dir, port] = process.argv.slice(2);

async function main() {
  const server = new ua.OPCUAServer({
    host: '127.0.0.1',
    hostname: '127.0.0.1',
    port: Number(port),
    // Only the client certificates that the test puts into DIR/pki/trusted/certs are accepted.
    serverCertificateManager: new ua.OPCUACertificateManager({ rootFolder: `${dir}/pki` }),
    userCertificateManager: new ua.OPCUACertificateManager({ rootFolder: `${dir}/users` }),
    securityPolicies: ['None', 'Basic256Sha256', 'Aes128_Sha256_RsaOaep', 'Aes256_Sha256_RsaPss'].map((p) => ua.SecurityPolicy[p]),
    userManager: { isValidUser: (name, password) => name === 'operator' && password === 'sesame' },
    maxConnectionsPerEndpoint: 100,
    serverCapabilities: {
      maxSessions: 100,
      maxMonitoredItemsPerSubscription: 100,
      operationLimits: { maxNodesPerRead: 20, maxNodesPerBrowse: 20, maxMonitoredItemsPerCall: 20 },
    },
  });
  await server.initialize();
  const space = server.engine.addressSpace;
  const own = space.registerNamespace('urn:plant');
  const boiler = own.addObject({ organizedBy: space.rootFolder.objects, browseName: 'Boiler', nodeId: 's=Boiler' });
  const nodes = {};
  const add = (browseName, dataType, value, more = {}, parent = boiler) => {
    nodes[browseName] = own.addVariable({ componentOf: parent, browseName, nodeId: `s=${browseName}`, dataType, ...more });
    nodes[browseName].setValueFromSource(value?.dataType ? value : { dataType, value });
    return nodes[browseName];
  };
  nodes.Temperature = own.addAnalogDataItem({
    componentOf: boiler, browseName: 'Temperature', nodeId: 's=Temperature', dataType: 'Float',
    engineeringUnits: ua.standardUnits.degree_celsius, engineeringUnitsRange: { low: 0, high: 120 },
  });
  nodes.Temperature.setValueFromSource({ dataType: 'Float', value: 21.3 });
  add('Setpoint', 'Int16', 600);
  add('Burner', 'Boolean', true);
  add('Serial', 'String', 'B-17', { accessLevel: 'CurrentRead', userAccessLevel: 'CurrentRead' });
  add('Delay', 'Duration', { dataType: 'Double', value: 1.5 });
  add('Curve', 'Double', { dataType: 'Double', arrayType: ua.VariantArrayType.Array, value: [1, 2.5] }, { valueRank: 1 });
  add('Trace', 'Double', { dataType: 'Double', arrayType: ua.VariantArrayType.Array, value: new Float64Array(70000) }, { valueRank: 1 });
  add('Speed', 'UInt32', 1450, {}, add('Pump', 'Boolean', false));
  const many = own.addObject({ componentOf: boiler, browseName: 'Many', nodeId: 's=Many' });
  for (let i = 0; i < 250; i++) add(`v${String(i).padStart(3, '0')}`, 'Int32', i, {}, many);
  await server.start();
  console.log('fingerprint', createHash('sha256').update(server.getCertificate()).digest('hex'));
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, value, status, time] = line.split(' ');
    if (status === 'Deleted' || status === 'Text') {
      const { parent } = nodes[name];
      space.deleteNode(nodes[name]);
      if (status === 'Text') add(name, 'String', value, {}, parent);
      continue;
    }
    nodes[name].setValueFromSource({ dataType: nodes[name].readValue().value.dataType, value: Number(value) }, ua.StatusCodes[status],
      time && new Date(Number(time)));
  }
  process.exit(0);
}

main();
