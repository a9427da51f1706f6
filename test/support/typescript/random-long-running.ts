/**
 * Random programs that keep running: a chain of timers or promises takes turns in which collections grow and
 * shrink. A digest of what each turn reads is shown at the end. Each program has one chain, so that its
 * result does not depend on how long the board takes for a turn.
 */
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { oneOf } from "./random-expressions.ts";

export const PRELUDE = `import { sleep } from "tardigrade/firmware";
import { show } from "./show.ts";
interface Item { label: string; values: number[]; read: () => string; next: Item | undefined }
class State {
  queue: Item[] = [];
  table = new Map<string, Item>();
  seen = new Set<number>();
  record: Record<string, string> = {};
  chain: Item | undefined = undefined;
  bytes: Uint8Array = new Uint8Array(8);
  text = "";
  digest = 0;
  note(text = "none") { for (let at = 0; at < text.length; at++) this.digest = (Math.imul(this.digest, 31) + text.charCodeAt(at)) | 0; }
  finish() { show(this.digest, this.text, this.queue.length, this.table.size, this.seen.size, walk(this.chain)); }
}
function item(n: number, next?: Item): Item {
  let reads = 0;
  const label = "item" + (n & 255);
  return { label, values: [n, n + 1], read: () => label + ((reads = (reads + 1) & 15)), next };
}
function walk(from: Item | undefined): string { return from === undefined ? "" : from.read() + walk(from.next) + from.label; }
async function later(one: Item): Promise<string> { const before = one.read(); await undefined; return before + one.read(); }`;

/** `s` is the state, and `n` is the turn. Each # becomes a number from 2 to 6. */
export const STEPS = [
  "s.queue.push(item(n)); if (s.queue.length > #) s.note(s.queue.shift()?.read());",
  "s.queue.unshift(item(n), item(n + 1)); if (s.queue.length > 2 * #) s.queue.length = 1;",
  "s.queue = s.queue.filter((one) => one.values[0] % # !== 0).map((one) => ({ ...one, label: one.read() }));",
  "for (const one of s.queue) { one.values.push(n); if (one.values.length > #) s.note(one.values.splice(1).join()); }",
  's.table.set("key" + (n % #), item(n)); s.table.delete("key" + ((n + 1) % #));',
  "for (const [key, one] of s.table) s.note(key + one.read());",
  "s.seen.add(n); if (s.seen.size > #) { s.note([...s.seen].join()); s.seen.clear(); }",
  's.record["k" + (n % #)] = s.text + n; delete s.record["k" + (n % #)]; s.note(Object.values(s.record).join());',
  "s.chain = item(n, n % 3 === 0 ? undefined : s.chain?.next ?? s.chain); s.note(walk(s.chain));",
  's.text += n.toString(16).padStart(#, "0"); if (s.text.length > 9 * #) s.text = s.text.slice(-#);',
  "s.bytes = Uint8Array.of(n, s.bytes[1], s.bytes[0], #).subarray(n % 2); s.note(s.bytes.join());",
  '{ const kept = item(n); try { if (n % # === 0) throw new Error(kept.read()); s.note(s.queue[#].label); } catch (error) { s.note((error as Error).name + kept.read()); } finally { s.note(kept.label + "!"); } }',
  "later(item(n)).then((text) => s.note(text));",
  "Promise.all([later(item(n)), item(#).read()]).then((texts) => s.note(texts.join()));",
  "{ const kept = item(n); clearTimeout(setTimeout(() => s.note(kept.read()), #)); queueMicrotask(() => s.note(kept.read())); }",
];

/** Each calls `turn` with the numbers below TURNS, and then finishes. */
const DRIVERS = [
  "const kept = item(#); for (let n = 0; n < TURNS; n++) { turn(n); await sleep(#); s.note(kept.read()); } s.finish();",
  "const next = (n: number): void => { if (n >= TURNS) return s.finish(); turn(n); setTimeout(() => next(n + 1), #); }; next(0);",
  "let n = 0; const id = setInterval(() => { if (n < TURNS) return turn(n++); clearInterval(id); s.finish(); }, #);",
  "const next = (n: number): void => void new Promise<Item>((done) => setTimeout(done, #, item(n))).then(later).then((text) => { s.note(text); turn(n); }).finally(() => (n < TURNS ? next(n + 1) : s.finish())); next(0);",
];

/** Returns a module with this many programs, whose seeds follow each other. */
export function longRunningModule(firstSeed: number, count: number, turns: number): string {
  const programs = Array.from({ length: count }, (_, index) => {
    const seed = firstSeed + index;
    const random = seededRandom(seed);
    const steps = Array.from({ length: 5 }, () => oneOf(random, STEPS));
    const numbered = (code: string, scale: number): string =>
      code.replaceAll("#", () => `${scale * (2 + (random.u32() % 5))}`);
    // The pauses are long enough for a Pico that collects at every allocation.
    const driver = numbered(DRIVERS[seed % DRIVERS.length] as string, 100).replaceAll("TURNS", `${turns}`);
    return `export async function seed${seed}() {
  const s = new State();
  const turn = (n: number): void => {
    ${numbered(steps.join("\n    "), 1)}
  };
  ${driver}
}`;
  });
  return `${PRELUDE}\n${programs.join("\n")}\n`;
}
