// Runs Zigbee2MQTT with a simulated radio: node gateway.js FOLDER BROKER PASSWORD.
// Each line of input is a JSON array with an action, a device's name and arguments.
// It prints "ready" once it has started and "done" after each action, and stops when its input ends.
const fs = require("node:fs");
const path = require("node:path");
const readline = require("node:readline");

const [folder, server, password] = process.argv.slice(2);
process.env.ZIGBEE2MQTT_DATA = folder;
const { Adapter } = require("zigbee-herdsman/dist/adapter/adapter");
const { Radio, devices, database } = require("./radio");

function configure() {
  const named = Object.entries(devices).map(([name, d]) => [d.ieeeAddr, { friendly_name: name }]);
  const settings = {
    version: 5,
    mqtt: { server, user: "any", password },
    serial: { port: "/dev/null", adapter: "zstack" },
    ota: { disable_automatic_update_check: true }, // its only request to the internet
    frontend: { enabled: false },
    availability: { enabled: true },
    homeassistant: { enabled: true },
    advanced: { log_output: ["file"] },
    devices: Object.fromEntries(named),
    groups: { 1: { friendly_name: "hall" } },
  };
  fs.writeFileSync(path.join(folder, "configuration.yaml"), JSON.stringify(settings));
  fs.writeFileSync(path.join(folder, "database.db"), database().map((row) => JSON.stringify(row)).join("\n"));
}

async function run() {
  if (!fs.existsSync(path.join(folder, "database.db"))) configure();
  const radio = new Radio();
  Adapter.create = async () => radio;

  const { Controller } = require("zigbee2mqtt/dist/controller");
  const controller = new Controller(async () => {}, async (code) => process.exit(code));
  await controller.start();
  console.log("ready");

  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [action, name, ...rest] = JSON.parse(line);
    radio[action](devices[name], ...rest);
    console.log("done");
  }
  setTimeout(() => process.exit(), 3000); // it saves its cache first, but never ends if it is just reconnecting
  await controller.stop();
}

run();
