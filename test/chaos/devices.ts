/**
 * A process with a group of devices, each of which keeps its own ledger. Boards run the real firmware and
 * find the other nodes by themselves. Meters are third-party MQTT clients that publish at QoS 1 once a
 * second while they are connected, half of them with MQTT 3.1.1 and half with MQTT 5.
 *
 * Its argument is a DeviceGroup in JSON. It answers each DeviceOrder of its parent with the ledgers.
 */
import { connect } from "mqtt";
import { VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import { MqttLink } from "../../boards/simulators/virtual/mqtt-link.ts";
import { systemClock } from "../../host/io/clock.ts";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { decodeMessage } from "../../protocols/message.ts";
import { builtApp, systemModule } from "../support/boards/board-rig.ts";
import type { DeviceLedger } from "./ledger.ts";

export interface DeviceGroup {
  readonly site: string;
  readonly login: { readonly username: string; readonly password: string };
  readonly isConfined: boolean;
  readonly boards: number;
  readonly meters: number;
  /** The addresses of the nodes. The devices begin at each in turn. */
  readonly hosts: readonly string[];
  readonly seed: number;
}
export type DeviceOrder = "measure" | "pause" | "report";

const MQTT_PORT = 1883;
const METER_MS = 1000;

const group = JSON.parse(process.argv[2] ?? "") as DeviceGroup;
const { site, login, isConfined, hosts } = group;
const prefix = isConfined ? "confined" : "roaming";
const random = seededRandom(group.seed).fork(prefix);
const app = await builtApp("test/fixtures/apps/counting/app.ts");
const image = { ...app.manifest, capabilities: app.capabilities, app: new WebAssembly.Module(app.wasm) };
const system = await systemModule();
let isMeasuring = false;

/** The ledger is read off the wire. The board never restarts, so sequence numbers alone name its messages. */
function openBoard(index: number): () => DeviceLedger {
  const id = `board-${prefix}-${index + 1}`;
  const url = `mqtt://${hosts[index % hosts.length]}:${MQTT_PORT}`;
  const link = new MqttLink({ ...login, url, site, device: id, unit: random.unit });
  const unacknowledged = new Map<number, readonly number[]>();
  const acknowledged = new Set<number>();
  const watch = (bytes: Uint8Array): void => {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok) throw new Error(`${id} has a message that cannot be read: ${decoded.code}`);
    const { message } = decoded;
    if (message.kind === "telemetry")
      unacknowledged.set(
        message.seq,
        message.readings.map(({ value }) => value),
      );
    if (message.kind === "drop")
      for (let seq = message.from; seq <= message.seq; seq += 1) unacknowledged.delete(seq);
    if (message.kind !== "durableAck" && message.kind !== "welcome") return;
    for (const [seq, values] of unacknowledged) {
      if (seq > message.seq) continue;
      unacknowledged.delete(seq);
      for (const value of values) acknowledged.add(value);
    }
  };
  const send = (bytes: Uint8Array): boolean => {
    watch(bytes);
    return link.send(bytes);
  };
  const board = new VirtualBoard({
    id,
    system,
    image,
    clock: systemClock(),
    random: random.u32,
    link: { kind: "message", send },
    analog: () => (isMeasuring ? 1 : 0),
  });
  board.powerOn();
  link.open({
    setLink: (isUp) => board.setLink(isUp),
    receive: (bytes) => {
      watch(bytes);
      board.receive(bytes);
    },
  });
  return () => {
    const figures = board.figures();
    return {
      id,
      kind: "board",
      isConfined,
      produced: figures.readingsProduced,
      acknowledged: [...acknowledged],
      repeated: {},
      dropped: figures.readingsDropped,
      refused: 0,
      waiting: figures.messagesHeld,
    };
  };
}

function openMeter(index: number): () => DeviceLedger {
  const name = `${prefix}-${index + 1}`;
  const client = connect({
    ...login,
    clientId: `meter-${name}`,
    servers: hosts.map((_, at) => ({ host: hosts[(index + at) % hosts.length] as string, port: MQTT_PORT })),
    protocolVersion: index % 2 === 0 ? 4 : 5,
    keepalive: 15,
    connectTimeout: 10_000,
    reconnectOnConnackError: true,
  });
  const sent = new Map<number, number>();
  const acknowledged: number[] = [];
  let [produced, refused] = [0, 0];
  client.on("error", () => {
    // The client connects again by itself, and repeats what has no PUBACK.
  });
  client.on("packetsend", (packet) => {
    if (packet.cmd !== "publish") return;
    const { n } = JSON.parse(String(packet.payload)) as { readonly n: number };
    sent.set(n, (sent.get(n) ?? 0) + 1);
  });
  const measure = (): void => {
    if (!isMeasuring || !client.connected) return;
    produced += 1;
    const n = produced;
    client.publish(`meter/${name}`, JSON.stringify({ n }), { qos: 1 }, (error) => {
      if (error) refused += 1;
      else acknowledged.push(n);
    });
  };
  setTimeout(() => setInterval(measure, METER_MS), random.below(METER_MS));
  return () => ({
    id: `meter-${name}`,
    kind: "meter",
    isConfined,
    produced,
    acknowledged,
    repeated: Object.fromEntries([...sent].filter(([, times]) => times > 1)),
    dropped: 0,
    refused,
    waiting: produced - acknowledged.length - refused,
  });
}

const ledgers = [
  ...Array.from({ length: group.boards }, (_, index) => openBoard(index)),
  ...Array.from({ length: group.meters }, (_, index) => openMeter(index)),
];
process.on("message", (order: DeviceOrder) => {
  if (order !== "report") isMeasuring = order === "measure";
  process.send?.(ledgers.map((read) => read()));
});
process.send?.([]);
