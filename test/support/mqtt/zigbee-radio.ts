/**
 * Preloaded into the real Zigbee2MQTT, this replaces the driver of its radio. The parent process gets each
 * command that would go on the air, and sends the frames that devices would.
 */
import { EventEmitter } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";

export interface RadioFrame {
  readonly address: number;
  readonly clusterID: number;
  /** A frame of the Zigbee Cluster Library, in hexadecimal. */
  readonly hex: string;
}

/** A device announces itself when it gets power. */
export interface RadioAnnouncement {
  readonly nwkAddress: number;
  readonly eui64: string;
}

const DEVICE_ANNOUNCE = 0x13;
const require = createRequire(join(process.cwd(), "package.json"));
const { Zcl } = require("zigbee-herdsman");
const radio = Object.assign(new EventEmitter(), {
  start: async () => "resumed",
  stop: async () => undefined,
  permitJoin: async () => undefined,
  supportsBackup: async () => false,
  getCoordinatorIEEE: async () => "0x0000000000000000",
  getCoordinatorVersion: async () => ({ type: "stub", meta: {} }),
  getNetworkParameters: async () => ({ panID: 0x1a62, extendedPanID: "0xdddddddddddddddd", channel: 11 }),
  sendZdo: async () => [0, undefined],
  sendZclFrameToAll: async () => undefined,
  sendZclFrameToEndpoint: async (
    _ieee: string,
    address: number,
    _endpoint: number,
    frame: { command: { name: string } },
  ) => void process.send?.(`${address} ${frame.command.name}`),
});
require("zigbee-herdsman/dist/adapter").Adapter.create = async () => radio;

process.on("message", (message: RadioFrame | RadioAnnouncement) => {
  if ("eui64" in message) return void radio.emit("zdoResponse", DEVICE_ANNOUNCE, [0, message]);
  const { hex, ...from } = message;
  const data = Buffer.from(hex, "hex");
  const route = { endpoint: 1, destinationEndpoint: 1, groupID: 0, linkquality: 90, wasBroadcast: false };
  radio.emit("zclPayload", { ...from, ...route, data, header: Zcl.Header.fromBuffer(data) });
});
process.on("disconnect", () => process.exit());
