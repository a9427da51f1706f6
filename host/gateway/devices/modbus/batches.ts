/** Groups a map's registers into few read requests, and divides a request that the device refuses. */
import { type MapConfig, READ_REGISTERS_MAX, TABLES } from "./config.ts";
import { isBitTable, type Register, type Span } from "./register-map.ts";

export interface Batch extends Span {
  /** In the order of their addresses. */
  readonly registers: readonly Register[];
}

/** The protocol allows 2000 bits in the room of 125 registers. */
const BITS_IN_REGISTER = 16;

/** No value is divided between two requests, because its halves would be of different times. */
export function planBatches(
  registers: readonly Register[],
  { readMax = READ_REGISTERS_MAX, gapMax = 0 }: Pick<MapConfig, "readMax" | "gapMax">,
): readonly Batch[] {
  const batches: Batch[] = [];
  for (const table of TABLES) {
    const countMax = isBitTable(table) ? readMax * BITS_IN_REGISTER : readMax;
    const polled = registers.filter((register) => register.table === table && !register.entry.writeOnly);
    for (const register of polled.sort((a, b) => a.span.start - b.span.start)) {
      const last = batches.at(-1);
      const isNear = last?.table === table && register.span.start - (last.start + last.count) <= gapMax;
      const joined = isNear ? batchOf([...last.registers, register]) : undefined;
      if (joined !== undefined && joined.count <= countMax) batches[batches.length - 1] = joined;
      else batches.push(batchOf([register]));
    }
  }
  return batches;
}

/**
 * Divides a batch at its widest gap, or else in the middle. Returns undefined if all of its values need the
 * same registers.
 */
export function divide({ registers, count }: Batch): readonly [Batch, Batch] | undefined {
  if (registers.every(({ span }) => span.count === count)) return undefined;
  const halves = registers
    .slice(1)
    .map((_, at) => [batchOf(registers.slice(0, at + 1)), batchOf(registers.slice(at + 1))] as const);
  const gapOf = ([low, high]: readonly [Batch, Batch]): number => high.start - (low.start + low.count);
  const imbalanceOf = ([low, high]: readonly [Batch, Batch]): number => Math.abs(high.count - low.count);
  return halves.sort((a, b) => gapOf(b) - gapOf(a) || imbalanceOf(a) - imbalanceOf(b))[0];
}

/**
 * Returns a read whose answer has another length than that of any batch (see late-answers.ts). It prefers
 * whole values that the device is known to have.
 */
export function fenceFor(batches: readonly Batch[]): Span {
  const bytesOf = ({ table, count }: Span): string =>
    `${table} ${isBitTable(table) ? Math.ceil(count / 8) : count}`;
  const taken = new Set(batches.map(bytesOf));
  const candidates = [
    ...batches.flatMap(({ registers }) => registers.map(({ span }) => span)),
    ...batches.flatMap(({ registers }) => registers.map((_, at) => batchOf(registers.slice(0, at + 1)))),
    ...batches.flatMap(({ table, start }) =>
      Array.from({ length: READ_REGISTERS_MAX }, (_, at) => ({
        table,
        start,
        count: isBitTable(table) ? 8 * at + 1 : at + 1,
      })),
    ),
  ];
  const { table, start, count } =
    candidates.find((span) => !taken.has(bytesOf(span))) ?? (batches[0] as Batch);
  return { table, start, count };
}

function batchOf(registers: readonly Register[]): Batch {
  const { table, start } = (registers[0] as Register).span;
  const end = Math.max(...registers.map(({ span }) => span.start + span.count));
  return { table, start, count: end - start, registers };
}
