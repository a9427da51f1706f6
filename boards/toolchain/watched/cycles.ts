/**
 * Estimates the cycles that a Pico takes for a WebAssembly instruction. The figures were measured on the
 * emulated Pico and rounded up, because a test that passes on a virtual board must pass on a Pico.
 * test/boards/image/virtual-limits.test.ts compares them with the emulator.
 */
import type { Module, Node } from "../back-end/decode.ts";

/** The first row whose pattern matches `type.name` counts. A Cortex-M0+ does all of these in software. */
const SLOW: readonly (readonly [RegExp, number])[] = [
  [/^f64\.(add|sub)/, 380],
  [/^f64\.mul/, 680],
  [/^f64\.div/, 2250],
  [/^f..\.sqrt/, 2000],
  [/^f32\.(add|sub)/, 220],
  [/^f32\.mul/, 290],
  [/^f32\.div/, 550],
  [/^f64\.nearest/, 820],
  [/^f64\.(ceil|floor|trunc)/, 110],
  [/^f32\.(ceil|floor|trunc|nearest)/, 650],
  [/^f..\.(eq|ne|lt|gt|le|ge|min|max)$/, 90],
  [/^f..\.(convert|demote|promote)/, 220],
  [/^i..\.trunc_f32/, 310],
  [/^i..\.trunc_f64/, 120],
  [/^i64\.(div|rem)/, 2400],
  [/^i32\.(div|rem)/, 100],
  [/^i64\.rot/, 90],
  [/^i64\.(clz|ctz|popcnt)/, 70],
  [/^i64\.(mul|sh)/, 45],
  [/^i32\.(clz|ctz|popcnt)/, 40],
  [/^[if]64\./, 5],
];
const QUICK: Partial<Record<Node["op"], number>> = {
  block: 0,
  loop: 0,
  nop: 0,
  drop: 0,
  "local.get": 0.5,
  "global.get": 4,
  "global.set": 4,
  load: 8,
  store: 8,
  if: 3,
  br: 3,
  br_if: 3,
  br_table: 12,
  select: 4,
  call: 16,
  call_indirect: 30,
  "memory.copy": 60,
  "memory.fill": 60,
};
/** Of memory.copy and memory.fill. */
export const BYTE_CYCLES = 2;
/** Calls of the system. The time that a bus takes on its wires is added by the board. */
const SYSTEM: Readonly<Record<string, number>> = {
  now_us: 30,
  exact_us: 60,
  random: 60,
  pin_read: 200,
  pin_write: 300,
  adc_read: 520,
  shadow_value: 60,
  reading: 2800,
  send_batch: 20_000,
  histogram: 20_000,
  event: 10_000,
  log: 10_000,
  error: 10_000,
};
const SYSTEM_DEFAULT = 1000;
/** The optimizer leaves about this share of the quick instructions. */
const DRAFT_SHARE = 0.4;

export function cyclesOf(node: Node, { module, isDraft }: { module: Module; isDraft: boolean }): number {
  const imported = node.op === "call" ? module.functions[node.index]?.imported : undefined;
  if (imported !== undefined) return SYSTEM[imported.name] ?? SYSTEM_DEFAULT;
  const name = node.op === "numeric" ? `${node.type}.${node.name}` : undefined;
  const slow = name === undefined ? undefined : SLOW.find(([pattern]) => pattern.test(name));
  return slow?.[1] ?? (QUICK[node.op] ?? 1) * (isDraft ? DRAFT_SHARE : 1);
}
