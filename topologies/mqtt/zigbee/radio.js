// A radio adapter for zigbee-herdsman, with a few devices in its range.
const { Zcl, Zdo } = require("zigbee-herdsman");
const { Adapter } = require("zigbee-herdsman/dist/adapter/adapter");

const coordinator = "0x00124b0000000000";
const day = 24 * 3600 * 1000;

const mains = { type: "Router", powerSource: "Mains (single phase)" };
const battery = { type: "EndDevice", powerSource: "Battery" };
const contact = { ...battery, manufName: "LUMI", modelId: "lumi.sensor_magnet.aq2", clusters: [0, 6] };

const devices = {
  lamp: { ...mains, manufName: "IKEA of Sweden", modelId: "TRADFRI bulb E27 W opal 1000lm", clusters: [0, 4, 6, 8] },
  blind: { ...battery, manufName: "IKEA of Sweden", modelId: "FYRTUR block-out roller blind", clusters: [0, 1, 0x102] },
  relay: { ...mains, manufName: "_TZE200_ojtqawav", modelId: "TS0601", clusters: [0, 0xef00] },
  door: { ...contact },
  window: { ...contact },
  attic: { ...contact, silentFor: 2 * day },
};
Object.values(devices).forEach((device, i) => {
  device.nwkAddr = i + 1;
  device.ieeeAddr = `0x00158d000000000${i + 1}`;
});

// database returns what zigbee-herdsman would have stored after the devices had joined.
function database() {
  const own = { type: "Coordinator", ieeeAddr: coordinator, nwkAddr: 0, clusters: [] };
  const rows = [own, ...Object.values(devices)].map(({ clusters, silentFor = 0, ...device }, i) => ({
    ...device,
    id: i + 1,
    interviewState: "SUCCESSFUL",
    lastSeen: Date.now() - silentFor,
    epList: [1],
    endpoints: { 1: { epId: 1, profId: 260, inClusterList: clusters, outClusterList: [], clusters: {}, binds: [] } },
  }));
  const members = [{ deviceIeeeAddr: devices.lamp.ieeeAddr, endpointID: 1 }];
  return [...rows, { id: rows.length + 1, type: "Group", groupID: 1, members, meta: {} }];
}

class Radio extends Adapter {
  async start() { return "resumed"; }
  async stop() {}
  async supportsBackup() { return false; }
  async getCoordinatorIEEE() { return coordinator; }
  async getCoordinatorVersion() { return { type: "simulated", meta: {} }; }
  async getNetworkParameters() { return { panID: 0x1a62, extendedPanID: "0xdddddddddddddddd", channel: 11, nwkUpdateID: 0 }; }
  async permitJoin() {}
  async sendZclFrameToAll() {}
  async sendZclFrameToGroup() {}

  // Only a request to leave succeeds. So no device is configured, and none sends a frame unasked.
  async sendZdo(_address, _network, cluster) {
    if (cluster !== Zdo.ClusterId.LEAVE_REQUEST) throw new Error("timeout");
    return [Zdo.Status.SUCCESS, undefined];
  }

  // Like the adapter for Z-Stack, this waits for no answer if the frame asks for none.
  async sendZclFrameToEndpoint(address, _network, _endpoint, frame) {
    const device = Object.values(devices).find((d) => d.ieeeAddr === address);
    if (frame.header.isSpecific && frame.header.frameControl.disableDefaultResponse) return undefined;
    if (frame.header.isGlobal || device.unplugged) throw new Error("timeout");
    return this.receive(device, frame.cluster.ID, "defaultRsp", { cmdId: frame.command.ID, statusCode: Zcl.Status.SUCCESS });
  }

  receive(device, cluster, command, content) {
    const frame = Zcl.Frame.create(Zcl.FrameType.GLOBAL, Zcl.Direction.SERVER_TO_CLIENT, true, undefined, 1, command, cluster, content, {});
    const payload = {
      clusterID: cluster, address: device.nwkAddr, header: frame.header, data: frame.toBuffer(),
      endpoint: 1, destinationEndpoint: 1, groupID: 0, wasBroadcast: false, linkquality: 120,
    };
    this.emit("zclPayload", payload);
    return payload;
  }

  // The actions of a test.
  reportOnOff(device, on) { this.receive(device, 6, "report", [{ attrId: 0, dataType: Zcl.DataType.BOOLEAN, attrData: on }]); }
  unplug(device) { device.unplugged = true; }
  leave(device) { this.emit("deviceLeave", { ieeeAddr: device.ieeeAddr }); }
}

module.exports = { Radio, devices, database };
