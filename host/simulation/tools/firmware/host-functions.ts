/** Stands in for the C program around an app, in both directions. It refuses what the contract's types would. */
import { errorCodeOf, TardigradeError } from "../../../../protocols/error.ts";
import {
  fitsHostNumber,
  HOST_NUMBERS_MAX,
  type HostEntry,
  type HostNumber,
  type HostTypes,
  unfitParameter,
} from "../../../../protocols/host-contract.ts";
import { LIMITS } from "../../../../protocols/table.ts";

/**
 * Stands for a C function, and gets the numbers of the call. `bytes` is its array, which the function can read and change
 * until it returns. Only a function that is declared with the result `void` need not return a number.
 */
export type HostFunction = (a: number, b: number, c: number, bytes: Uint8Array) => unknown;

/** Answers the call whose block is at an address of the app's memory. Returns false for an unknown name. */
export type HostCall = (memory: Uint8Array, at: number) => boolean;

/** firmware/sdk/host.ts draws the block. */
const RESULT = 24;
const BYTES = 32;
const COUNT = 36;
const NAME_LENGTH = 40;
const IS_HANDLED = 44;
const NAME = 48;

/** `entries` gives the running app's contract. An exception goes to `fail`, because it would otherwise look like a trap. */
export function hostCallOf(
  functions: Readonly<Record<string, HostFunction>>,
  entries: () => readonly HostEntry[] | undefined,
  fail: (error: Error) => void,
): HostCall {
  return (memory, at) => {
    const block = Buffer.from(memory.buffer, memory.byteOffset + at);
    const name = block.toString("utf8", NAME, NAME + block.readUInt32LE(NAME_LENGTH));
    if (!Object.hasOwn(functions, name)) return false;
    const from = block.readUInt32LE(BYTES);
    const bytes = memory.subarray(from, from + block.readUInt32LE(COUNT));
    const types = typesOf(entries(), "function", name);
    try {
      const given = [0, 8, 16].map((offset) => block.readDoubleLE(offset));
      const [a = 0, b = 0, c = 0] = asInC(name, types, given);
      block.writeDoubleLE(resultInC(name, types, functions[name]?.(a, b, c, bytes)), RESULT);
      return true;
    } catch (error) {
      fail(error as Error);
      return false;
    }
  };
}

interface Post {
  readonly name: string;
  readonly numbers: readonly number[];
  readonly entries: readonly HostEntry[] | undefined;
}

/** Writes a call into the app's `block`, lets the system `deliver` it, and returns the handler's result. */
export function postHostCall(
  { name, numbers, entries }: Post,
  block: Buffer | undefined,
  deliver: () => number | undefined,
): number {
  const types = typesOf(entries, "event", name);
  const count = types?.parameters.length;
  if (numbers.length > HOST_NUMBERS_MAX || numbers.length !== (count ?? numbers.length))
    refuse(
      `"${name}" takes ${count ?? `at most ${HOST_NUMBERS_MAX}`} of the numbers, not ${numbers.length}.`,
    );
  const unhandled = `The app has no handler for "${name}", or the board has no power.`;
  if (block === undefined || Buffer.byteLength(name) > LIMITS.NAME_BYTES_MAX) refuse(unhandled);
  block.fill(0, 0, NAME);
  for (const [index, number] of asInC(name, types, numbers).entries()) block.writeDoubleLE(number, 8 * index);
  block.writeUInt32LE(block.write(name, NAME), NAME_LENGTH);
  const code = errorCodeOf(-(deliver() ?? 0));
  if (code !== undefined) throw new TardigradeError(code, `The app has not handled "${name}": ${code}`);
  return block.readUInt32LE(IS_HANDLED) === 0 ? refuse(unhandled) : block.readDoubleLE(RESULT);
}

function typesOf(
  entries: readonly HostEntry[] | undefined,
  kind: HostEntry["kind"],
  name: string,
): HostTypes | undefined {
  return entries?.find((one) => one.kind === kind && one.name === name)?.types;
}

function asInC(name: string, types: HostTypes | undefined, numbers: readonly number[]): readonly number[] {
  const unfit = types && unfitParameter(types, numbers);
  if (unfit)
    refuse(
      `The ${unfit.name} of "${name}" is ${numbers[types.parameters.indexOf(unfit)]}, which is no ${unfit.type}.`,
    );
  return numbers.map((number, index) => rounded(types?.parameters[index]?.type, number));
}

function resultInC(name: string, types: HostTypes | undefined, result: unknown): number {
  if (types && types.result === undefined && !(result instanceof Promise)) return 0;
  if (typeof result !== "number")
    refuse(`The host function "${name}" must return a number, and cannot be async.`);
  if (types?.result && !fitsHostNumber(types.result, result))
    refuse(`The host function "${name}" has returned ${result}, which is no ${types.result}.`);
  return rounded(types?.result, result);
}

function rounded(type: HostNumber | undefined, number: number): number {
  return type === "f32" ? Math.fround(number) : number;
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}
