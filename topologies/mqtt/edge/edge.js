// A Sparkplug B edge node with one device, which obeys commands and requests for a rebirth.
const [serverUrl, password] = process.argv.slice(2);
const client = require('sparkplug-client').newClient({
  serverUrl,
  username: 'edge',
  password,
  groupId: 'Plant',
  edgeNode: 'Line1',
  clientId: 'line1',
  keepalive: 60,
});
const payload = (...metrics) => ({ timestamp: Date.now(), metrics });
let speed = 1200;

function birth() {
  client.publishNodeBirth(
    payload({ name: 'Node Control/Rebirth', type: 'Boolean', value: false }, { name: 'Supply', type: 'Double', value: 23.5 }),
  );
  client.publishDeviceBirth('Press', payload({ name: 'Motor/Speed', type: 'Int32', value: speed }));
}

client.on('birth', birth);
client.on('ncmd', birth);
client.on('dcmd', (device, { metrics }) => {
  speed = metrics[0].value;
  client.publishDeviceData(device, payload({ name: 'Motor/Speed', type: 'Int32', value: speed }));
});
client.on('error', (error) => console.error(error.message));
process.stdin.on('end', () => process.exit()).resume();
