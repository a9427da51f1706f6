/** What is wired to an app's board, as plain data: tests, scenarios, running boards and pictures share it. */
import { Circuit, type Part } from "../../../../boards/parts/circuit.ts";
import { ModbusDevice } from "../../../../boards/parts/modbus-device.ts";
import { partFrom, partTypeIn } from "./part-modules.ts";
import { type Control, floatControl, PART_TYPES, type PartType, type PartTypeName } from "./part-types.ts";

export interface WiredPart {
  readonly name: string;
  /** An included type, or the full path of the module that defines it. */
  readonly type: PartTypeName | { readonly module: string };
  readonly options: Readonly<Record<string, number | string>>;
  /** Values of controls at the start. */
  readonly initial: Readonly<Record<string, number>>;
  /** Addresses of a Modbus device's floats, by the names of their controls. */
  readonly floats?: Readonly<Record<string, number>>;
  /** Its current, which flows while `pin` is high, or always without a pin. */
  readonly supply?: { readonly ma: number; readonly pin?: number };
  /** For whoever builds it. */
  readonly note?: string;
}

export type Wiring = readonly WiredPart[];
export type Parts = Readonly<Record<string, Part>>;

export interface Assembled {
  readonly circuit: Circuit;
  readonly parts: Parts;
}

export function partTypeOf(type: WiredPart["type"]): PartType {
  return typeof type === "string" ? PART_TYPES[type] : partTypeIn(type.module);
}

export function controlsOf({
  type,
  floats = {},
}: Pick<WiredPart, "type" | "floats">): ReadonlyMap<string, Control> {
  return new Map([
    ...Object.entries(partTypeOf(type).controls ?? {}),
    ...Object.entries(floats).map(([name, address]) => [name, floatControl(address)] as const),
  ]);
}

export function partOf({ type, options, floats = {} }: WiredPart): Part {
  if (typeof type !== "string") return partFrom(type.module, options);
  const part = new PART_TYPES[type].Class(options as never);
  // Apps read several floats in one request, with the registers between them.
  const addresses = Object.values(floats);
  if (part instanceof ModbusDevice)
    for (let at = Math.min(...addresses); at < Math.max(...addresses); at += 1) part.inputs.set(at, 0);
  return part;
}

/** New parts for one board. */
export function assemble(wiring: Wiring): Assembled {
  const made = wiring.map((wired) => ({ wired, part: partOf(wired) }));
  const circuit = new Circuit(made.map(({ part }) => part));
  for (const { wired, part } of made)
    for (const [name, value] of Object.entries(wired.initial)) controlsOf(wired).get(name)?.set(part, value);
  return { circuit, parts: Object.fromEntries(made.map(({ wired, part }) => [wired.name, part])) };
}
