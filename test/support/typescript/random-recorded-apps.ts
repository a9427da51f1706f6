/** Random apps with a flight recorder. Each reads some kinds of input, and lets them steer collections, promises and arithmetic. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { oneOf } from "./random-expressions.ts";
import { PRELUDE, STEPS } from "./random-long-running.ts";

/** Each passes what it reads to `take`, and # becomes a number from 2 to 6. These need nothing but pins and a link. */
const PLAIN_INPUTS = [
  "const probe = new app.Analog(0); app.every(#0, () => take(probe.measure(0, #000) ?? -1));",
  "const float = new app.Input(14, app.PULL_UP); app.every(#0, () => take(float.read() ? # : 0));",
  "app.every(#0, () => take(Math.sin(Math.random() * #) / Math.sqrt(Math.random() - 0.1)));",
  "setInterval(() => take((app.wallMs() % 1000) + app.now() / 7), #0);",
  'const limit = app.setting("limit", 5, { min: 0, max: 100 }); app.every(#00, () => take(limit.value));',
  'const label = app.setting("label", "none"); app.every(#00, () => { s.note(label.value); take(1); });',
  'app.command("feed", { grams: { type: "number", min: 0, max: 100 }, why: { type: "string", maxBytes: 24 } }, ({ grams, why }) => { s.note(why); take(grams); return s.digest; });',
  'const total = app.stored("total", 0); app.every(#00, () => { total.add(0.#); take(total.value); });',
  'const lamp = new app.Switch("lamp", 6, { offLevel: "low" }); app.every(#00, () => { lamp.write(s.digest % 2 === 0); take(Number(lamp.isOn)); });',
];
const WIRED_INPUTS = [
  "const edges = new app.Edges(15, app.PULL_UP); edges.onEdge((level, atUs) => take(Number(level) + (atUs % 97)));",
  "const meter = new app.Modbus(new app.Uart(8, 9, 9600), 1, { enablePin: 10 }); app.every(#00, async () => take((await meter.readInputs(0, 2))?.float(0) ?? -1));",
  "const air = new app.Sht4x(new app.I2c(2, 3)); app.every(#00, async () => take((await air.measure())?.celsius ?? -1));",
  "const oven = new app.Max31855(new app.Spi(18, 19, 16, 17)); app.every(#00, async () => take((await oven.measure())?.celsius ?? -1));",
  "const shed = new app.Dht22(20); app.every(2500, async () => take((await shed.measure())?.humidity ?? -1));",
  "const soil = new app.Ds18b20(new app.OneWire(22)); app.every(1#00, async () => take((await soil.measure())?.celsius ?? -1));",
  'const notes = new app.Storage(); app.every(#000, () => { notes.set("k" + (s.digest & 3), s.text); for (const key of notes.keys()) s.note(key + notes.get(key)); take(2); });',
  'app.subscribe("plant/+", (topic, payload) => { s.note(topic + payload); take(payload.length); });',
];
const CAPABILITIES =
  "telemetry events log shadow commands pins adc i2c spi uart onewire pulses storage topics".split(" ");

/** Writes the app into a folder, and returns its path. Without `hasWires`, it reads no bus. */
export function writeRecordedApp(folder: string, seed: number, { hasWires = true } = {}): string {
  const random = seededRandom(seed);
  const numbered = (code: string): string => code.replaceAll("#", () => `${2 + (random.u32() % 5)}`);
  const kinds = hasWires ? [...PLAIN_INPUTS, ...WIRED_INPUTS] : PLAIN_INPUTS;
  // One input at least is quick, so that the recorder takes snapshots.
  const inputs = new Set([
    oneOf(random, kinds.slice(0, 4)),
    ...Array.from({ length: 4 }, () => oneOf(random, kinds)),
  ]);
  const source = `import * as app from "tardigrade/app";
${PRELUDE.replace(/^import .*\n| *finish\(\).*\n/gm, "")}
export function setup() {
  const s = new State();
  const digest = app.metric("digest", "");
  let last = 0;
  const take = (value: number): void => {
    last = last / 2 + value;
    if (!(Math.abs(last) < 1e9)) last = 0;
    const n = Math.abs(Math.floor(last * 10)) % 1000;
    ${numbered(Array.from({ length: 3 }, () => oneOf(random, STEPS)).join("\n    "))}
    if (s.queue.length > 12) s.queue.length = 0;
    if (walk(s.chain).length > 60) s.chain = undefined;
    if (n % 7 === 0) digest.record(s.digest + value);
  };
  ${numbered([...inputs].join("\n  "))}
}
`;
  const manifest = { name: "random", version: "1.0.0", language: "typescript", capabilities: CAPABILITIES };
  // The ports under QEMU have only the classic layout's memory.
  const layout = hasWires ? "large" : "classic";
  writeFileSync(
    join(folder, "app.json"),
    JSON.stringify({ ...manifest, layout, heapBytes: 16_384, recorder: 20_480 }),
  );
  writeFileSync(join(folder, "app.ts"), source);
  return join(folder, "app.ts");
}
