/** Apps whose images have a pinned size. Each defines `step(n)` for `capacityApp`. Do not edit them. */
import { CAPACITY_APPS } from "./capacity-apps.ts";

const SMALL_APPS = {
  "a checksum": `const frame = new Uint8Array(64);
function step(n: number) {
  frame[n & 63] = n;
  let crc = 0xffff;
  for (const byte of frame) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >> 1) ^ 0xa001 : crc >> 1;
  }
  console.log("crc", crc);
}`,
  "a controller": `class Controller {
  sum = 0; last = 0;
  constructor(readonly gain: number) {}
  next(error: number) {
    this.sum = Math.min(Math.max(this.sum + error, -50), 50);
    const change = error - this.last;
    this.last = error;
    return this.gain * (error + this.sum / 20 + 0.3 * change);
  }
}
const controller = new Controller(1.5);
function step(n: number) { console.log(controller.next(Math.sin(n)).toFixed(2)); }`,
  "a median filter": `const recent: number[] = [];
function step(n: number) {
  if (recent.push((n * 37) % 101) > 9) recent.shift();
  const sorted = recent.filter((one) => one > 0).sort((a, b) => a - b);
  console.log(sorted[sorted.length >> 1], sorted.reduce((sum, one) => sum + one, 0));
}`,
  "a text protocol": `function step(n: number) {
  const fields = ("$gpgga, " + n + ",N").slice(1).split(",").map((field) => field.trim());
  console.log(fields[0].toUpperCase().padEnd(8) + parseInt(fields[1], 10).toString(16));
}`,
  "settings in JSON": `let settings = { limit: 20, name: "pump" };
function step(n: number) {
  try { settings = { ...settings, ...JSON.parse('{"limit":' + n + "}") }; } catch { console.log("bad"); }
  console.log(JSON.stringify(settings));
}`,
  "async functions": `const pause = (ms: number) => new Promise<void>((done) => setTimeout(done, ms));
async function read(n: number) { await pause(n); if (n > 9) throw new Error("late"); return n; }
function step(n: number) {
  Promise.all([read(n), read(2)]).then(([a, b]) => console.log(a + b), () => console.log("failed"));
}`,
  "maps and sets": `const counts = new Map<string, number>(), seen = new Set<number>();
function step(n: number) {
  const key = "k" + (n & 15);
  counts.set(key, (counts.get(key) ?? 0) + 1);
  if (!seen.delete(n & 7)) seen.add(n & 7);
  for (const [name, times] of counts) if (times > seen.size) console.log(name);
}`,
  "a type that can be wrong": `const limits = new Map<string, number>(), names = new Map<number, string>();
const wide = { low: 1, high: 9, unit: "bar" };
function note(range: { low: number; high: number }) {
  for (const [key, value] of Object.entries(range)) limits.set(key, value);
}
function step(n: number) {
  note(wide);
  names.set(n & 3, "high");
  console.log((limits.get(names.get(1) ?? "low") ?? 0) * 2);
}`,
  "one Map": CAPACITY_APPS["entries of a Map"],
  "one record": CAPACITY_APPS["keys of a record"],
  "a recursive parser": CAPACITY_APPS["brackets in a recursive parser"],
  "a search tree": CAPACITY_APPS["levels of a search tree"],
};

const PARTS = Object.values(SMALL_APPS);
const TOGETHER = `${PARTS.map((code, at) => code.replace("function step(", `function step${at}(`)).join("\n")}
function step(n: number) { ${PARTS.map((_, at) => `step${at}(n);`).join(" ")} }`;

export const SIZE_APPS = { ...SMALL_APPS, "all of those": TOGETHER };
