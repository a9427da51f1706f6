/**
 * Plays one story through the simulated Zigbee2MQTT and through the real one, and writes down what each publishes.
 * A line has what a gateway decides by: the topic, the state, and whether there is a linkquality.
 */
import mqtt from "mqtt";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { startAedes } from "../mqtt/brokers.ts";
import { openTcpProxy } from "../tcp-proxy.ts";
import { until } from "../until.ts";
import { PUMP_ADDRESS, RealZigbee } from "./real-zigbee.ts";

/** These are the messages that another client publishes. */
const REQUESTS = {
  get: ["zigbee2mqtt/pump/get", '{"state":""}'],
  "switch-on": ["zigbee2mqtt/pump/set", '{"state":"ON"}'],
  "home-assistant-starts": ["homeassistant/status", "online"],
} as const;

export type BridgeEvent =
  | keyof typeof REQUESTS
  | "begin"
  | "wet"
  | "dry"
  | "battery"
  | "press"
  | "load-restart"
  | "bridge-stop"
  | "bridge-crash"
  | "bridge-return"
  | "link-cut"
  | "link-return";

class Transcript {
  readonly lines: string[] = [];
  /** The last line of each topic since the bridge last gave its own state. */
  readonly #last = new Map<string, string>();

  /** A repetition is left out, because the real bridge also reads its devices when it configures them. */
  hear(topic: string, payload: Buffer): void {
    const name = topic.replace("zigbee2mqtt/", "");
    if (!["pump", "floor", "bridge/state", "bridge/event"].includes(name)) return;
    const { state, water_leak: isWet, type, linkquality } = JSON.parse(String(payload));
    const quality = typeof linkquality === "number" ? "a number" : linkquality;
    const line = `${name}: ${state ?? type ?? (isWet ? "wet" : "dry")}, linkquality ${quality}`;
    if (this.#last.get(name) === line) return;
    if (name === "bridge/state") this.#last.clear();
    else this.#last.delete("bridge/state");
    this.#last.set(name, line);
    this.lines.push(line);
  }
}

/** Returns the lines that follow each event. */
export async function playModel(
  events: readonly BridgeEvent[],
  hasHomeAssistant: boolean,
): Promise<string[][]> {
  await using world = new World({ seed: 1 });
  const set = { mqtt: { mode: "external", url: "mqtt://broker.invalid" }, "plain.families": ["zigbee2mqtt"] };
  // The gateway never starts, so only the story asks the bridge anything.
  const site = new SimulatedSite(world, { set });
  const transcript = new Transcript();
  const client = site.addMqttDevice("client", {
    subscribe: "zigbee2mqtt/#",
    onMessage: (topic, payload) => transcript.hear(topic, payload),
  });
  await world.pass("5s");
  const bridge = site.addZigbeeBridge({ hasHomeAssistant });
  const values = { water_leak: false };
  const pump = bridge.addPlug("pump", { startsOn: false });
  const floor = bridge.addSensor("floor", () => values);
  let bringBack = (): void => undefined;
  const lines: string[][] = [];
  for (const event of events) {
    if (event === "wet" || event === "dry") {
      values.water_leak = event === "wet";
      floor.report();
    } else if (event === "battery") bridge.hear("floor", { battery: 89 });
    else if (event === "press") pump.press();
    else if (event === "load-restart") site.inject("power cut", { at: pump, for: "1s" });
    else if (event === "bridge-stop") bringBack = bridge.endProgram("stop");
    else if (event === "bridge-crash") bringBack = bridge.endProgram("crash");
    else if (event === "link-cut") bringBack = site.inject("network outage", { at: bridge });
    else if (event === "bridge-return" || event === "link-return") bringBack();
    else if (event !== "begin") client.publish(REQUESTS[event][0], REQUESTS[event][1]);
    // The whole story is shorter than the five minutes after which either bridge would save its cache.
    await world.pass(event === "home-assistant-starts" ? "31s" : "12s");
    // Simulated devices first get power together with their bridge, whereas the real ones had it before.
    lines.push(transcript.lines.splice(0).filter((line) => event !== "begin" || !line.includes("announce")));
  }
  return lines;
}

/** After each event it waits for as many lines as `expected` has, so further ones show up under the next event. */
export async function playReal(
  events: readonly BridgeEvent[],
  options: {
    readonly folder: string;
    readonly hasHomeAssistant: boolean;
    readonly expected: readonly string[][];
  },
): Promise<string[][]> {
  await using closers = new AsyncDisposableStack();
  const broker = closers.adopt(await startAedes(), (one) => one.close());
  const link = closers.adopt(await openTcpProxy(broker.port), (one) => one.end());
  const client = closers.adopt(await mqtt.connectAsync(`mqtt://127.0.0.1:${broker.port}`), (one) =>
    one.endAsync(true),
  );
  const transcript = new Transcript();
  await client
    .on("message", (topic, payload) => transcript.hear(topic, payload))
    .subscribeAsync("zigbee2mqtt/#");
  const settings = options.hasHomeAssistant ? { homeassistant: { enabled: true } } : {};
  const zigbee = new RealZigbee({ folder: options.folder, mqttPort: link.port, settings });
  const bridge = closers.adopt(zigbee.bridge, (one) => one.stop());
  const hasLines = (count: number): Promise<void> =>
    until(`${count} lines`, () => transcript.lines.length >= count, { limitMs: 90_000 }).catch(
      () => undefined,
    );
  let isCut = false;
  const lines: string[][] = [];
  for (const [at, event] of events.entries()) {
    if (event === "begin") {
      await bridge.start();
      zigbee.switch(false);
      await hasLines(2);
      zigbee.sense(false);
    } else if (event === "wet" || event === "dry") {
      zigbee.sense(event === "wet");
      if (isCut) await bridge.logs("Cannot send message: topic: 'zigbee2mqtt/floor'");
    } else if (event === "battery") zigbee.reportBattery(89);
    else if (event === "press") zigbee.switch(!zigbee.isOn);
    else if (event === "load-restart") {
      bridge.announce(PUMP_ADDRESS);
      await hasLines(1);
      zigbee.switch(false);
    } else if (event === "bridge-stop") await bridge.stop("SIGTERM");
    else if (event === "bridge-crash") await bridge.stop("SIGKILL");
    else if (event === "bridge-return") await bridge.start();
    else if (event === "link-cut") {
      isCut = true;
      link.hold();
      link.cut();
      await bridge.logs("Not connected to MQTT server");
    } else if (event === "link-return") {
      isCut = false;
      link.release();
    } else client.publish(REQUESTS[event][0], REQUESTS[event][1]);
    const count = options.expected[at]?.length ?? 0;
    await hasLines(count);
    lines.push(transcript.lines.splice(0));
    if (lines.at(-1)?.length !== count) break;
  }
  return lines;
}
