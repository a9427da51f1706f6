/** Devices on a simulated site's network. They connect with the MQTT client that real boards run. */
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { MqttClient, type MqttClientOptions } from "../../../boards/simulators/virtual/mqtt-client.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import type { ByteStream } from "../../../host/io/seams.ts";
import { virtualModules } from "../../../host/testing/virtual-target.ts";
import { assemble } from "../../../host/testing/wiring.ts";
import { wiringBeside } from "../../../host/testing/wiring-file.ts";
import { SkewedClock } from "../../../host/world/skewed-clock.ts";
import { TOPIC_ACTIONS } from "../../../protocols/table.ts";
import { Sockets } from "./network.ts";
import { LOGIN, SITE, type SimulatedSite } from "./site.ts";

const nothing = (): void => undefined;

/** Starts a virtual board with the parts of its wiring.yaml. It tries the nodes in the given order. */
export async function addBoard<Parts>(site: SimulatedSite, id: string, path: string, nodes = site.nodes) {
  const { circuit, parts } = assemble(wiringBeside(path));
  const random = site.random.fork(id);
  const board: VirtualBoard = new VirtualBoard({
    ...(await virtualModules(await buildApp({ path, board: "virtual" }))),
    id,
    circuit,
    clock: site.clock,
    chipId: BigInt(1 + random.u32()),
    random: random.u32,
    link: { kind: "message", send: (bytes) => client.send(bytes) === 0 },
  });
  const client = connect(site, id, nodes, {
    site: SITE,
    onStatus: (cause) => board.setLink(cause === undefined),
    onMessage: (bytes) => board.receive(bytes),
    onRoom: () => board.linkReady(),
  });
  board.powerOn();
  return { board, parts: parts as Parts };
}

/** Returns a function that publishes like a third-party device. */
export function addPublisher(site: SimulatedSite, id: string): (topic: string, payload: object) => void {
  const client = connect(site, id, site.nodes, {});
  return (topic, payload) => send(client, "publish", topic, JSON.stringify(payload));
}

/** Starts a Tasmota plug, whose relay keeps its state without a network. Its id is tasmota-NAME. */
export function addPlug(site: SimulatedSite, name: string): { readonly isOn: boolean } {
  const plug = { isOn: false };
  const report = (topic: string) => send(client, "publish", topic, `{"POWER":"${plug.isOn ? "ON" : "OFF"}"}`);
  const client: MqttClient = connect(site, name, site.nodes, {
    onStatus: (cause) => {
      if (cause !== undefined) return;
      send(client, "subscribe", `cmnd/${name}/#`, "");
      send(client, "retain", `tele/${name}/LWT`, "Online");
      report(`tele/${name}/STATE`);
    },
    onTopic: (topic, payload) => {
      if (!/POWER$/i.test(String(topic))) return;
      if (payload.length > 0) plug.isOn = String(payload) === "ON";
      site.timeline.push(`${name} is ${plug.isOn ? "on" : "off"} at ${site.clock.monotonicMs()} ms`);
      report(`stat/${name}/RESULT`);
    },
  });
  return plug;
}

function send(client: MqttClient, action: (typeof TOPIC_ACTIONS)[number], topic: string, payload: string) {
  client.sendTopic(TOPIC_ACTIONS.indexOf(action), Buffer.from(topic), Buffer.from(payload));
}

function connect(
  site: SimulatedSite,
  id: string,
  nodes: SimulatedSite["nodes"],
  options: Partial<MqttClientOptions>,
) {
  const sockets = new Sockets(site.lan, id, new SkewedClock(site.clock));
  return new MqttClient({
    ...LOGIN,
    brokers: nodes.map(({ host }) => `mqtt://${host}:1883`).join(),
    site: "",
    device: id,
    clock: site.clock,
    random: site.random.fork(`${id} link`).u32,
    openStream: (address, wake) => polled(sockets.connect(address), wake),
    onStatus: nothing,
    onWarning: nothing,
    onMessage: nothing,
    onTopic: nothing,
    onRoom: nothing,
    ...options,
  });
}

/** Firmware polls its connection, and has no callbacks. */
function polled(
  connecting: Promise<{ readonly stream: ByteStream }>,
  wake: () => void,
): ReturnType<MqttClientOptions["openStream"]> {
  let stream: ByteStream | undefined;
  let unread = Buffer.alloc(0);
  let isClosed = false;
  const closed = (): void => {
    isClosed = true;
    wake();
  };
  connecting.then((connection) => {
    stream = connection.stream;
    stream.onClose(closed);
    stream.onData((bytes) => {
      unread = Buffer.concat([unread, bytes]);
      wake();
    });
    wake();
  }, closed);
  return {
    read: (into) => {
      const count = unread.copy(into);
      unread = unread.subarray(count);
      return count === 0 && isClosed ? "MQTT_CLOSED" : count;
    },
    write: (bytes) => (isClosed ? "MQTT_CLOSED" : stream?.write(bytes) ? bytes.length : 0),
    close: () => void connecting.then((connection) => connection.stream.close(), nothing),
  };
}
