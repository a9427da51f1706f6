// A shop's devices for run.mjs: virtual boards with the real firmware, two Zigbee sensors, a Tasmota plug
// and a Modbus meter.
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import { join } from "node:path";
import mqtt from "mqtt";
import { Button, Ds18b20, Relay } from "tardigrade/testing";
import { buildApp, buildSystem, Circuit, MqttLink, systemClock, VirtualBoard } from "tardigrade/virtual";

const built = await buildApp({ path: join(import.meta.dirname, "freezer/app.ts"), board: "virtual" });
const image = {
  ...built.manifest,
  capabilities: built.capabilities,
  app: await WebAssembly.compile(built.watched),
};
const system = await WebAssembly.compile((await buildSystem()).wasm);

function imitateFreezer(site, url, id) {
  const [probe, door, compressor] = [
    new Ds18b20({ pin: 22 }),
    new Button({ pin: 14 }),
    new Relay({ pin: 7 }),
  ];
  const circuit = new Circuit([probe, door, compressor]);
  const link = new MqttLink({ url, site, device: id, unit: Math.random });
  const random = () => randomInt(2 ** 32);
  const board = new VirtualBoard({
    id,
    system,
    image,
    circuit,
    link,
    random,
    chipId: BigInt(random()),
    clock: systemClock(),
  });
  let plugIn;
  probe.celsius = -21 + 2 * Math.random();
  setInterval(() => {
    probe.celsius += (20 - probe.celsius) / (door.isPressed ? 30 : 250);
    if (compressor.isOn) probe.celsius -= (probe.celsius + 30) / 25;
  }, 60_000);
  board.powerOn();
  link.open(board);
  return {
    "open-door": (isOn) => {
      door.isPressed = isOn;
    },
    "dead-probe": (isOn) => {
      plugIn?.();
      plugIn = isOn ? circuit.unplug(probe) : undefined;
    },
  };
}

/** Answers each read over Modbus TCP from four registers: a steady power, and the watt-hours since 2026. */
export function imitateMeter(port) {
  const watts = 1500;
  const answer = (request) => {
    const registers = Buffer.alloc(8);
    registers.writeInt32BE(watts);
    registers.writeUInt32BE(Math.round((watts * (Date.now() - Date.UTC(2026, 0))) / 3_600_000), 4);
    const data = registers.subarray(2 * request.readUInt16BE(8)).subarray(0, 2 * request.readUInt16BE(10));
    const response = Buffer.concat([request.subarray(0, 8), Buffer.of(data.length), data]);
    response.writeUInt16BE(response.length - 6, 4);
    return response;
  };
  createServer((socket) =>
    socket.on("data", (request) => socket.write(answer(request))).on("error", () => {}),
  ).listen(port, "127.0.0.1");
}

/** Returns the shop's troubles, each as a function that turns it on or off. */
export function imitateShop(site, url) {
  const client = mqtt.connect(url, { queueQoSZero: false });
  const publish = (topic, values) => client.publish(topic, JSON.stringify(values));
  let [isWet, power, kwh] = [false, "ON", 0];
  const report = () => {
    publish("zigbee2mqtt/floor", { water_leak: isWet, battery: 90 });
    publish("zigbee2mqtt/store-room", {
      temperature: randomInt(180, 190) / 10,
      humidity: randomInt(50, 55),
      battery: 80,
    });
    publish("stat/ice-maker/RESULT", { POWER: power });
    publish("tele/ice-maker/SENSOR", {
      ENERGY: { Total: Number(kwh.toFixed(3)), Power: power === "ON" ? 300 : 0 },
    });
  };
  // The client connects again by itself after an outage.
  client.on("error", () => {});
  client.on("connect", report);
  client.subscribe("cmnd/ice-maker/POWER").on("message", (_topic, payload) => {
    power = String(payload) || power;
    report();
  });
  setInterval(() => {
    if (power === "ON") kwh += 0.005;
    report();
  }, 60_000);
  for (const id of ["freezer-2", "freezer-3"]) imitateFreezer(site, url, id);
  return {
    ...imitateFreezer(site, url, "freezer-1"),
    leak: (isOn) => {
      isWet = isOn;
      report();
    },
  };
}
