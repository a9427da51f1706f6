/** Stands in for the C program whose functions an app reaches with `callHost()`. */
import { TardigradeError } from "../../../../protocols/error.ts";

/**
 * Stands for a C function, and gets the arguments of `callHost()`. `bytes` is the array of `callHostWith()`,
 * which the function can read and change until it returns.
 */
export type HostFunction = (a: number, b: number, c: number, bytes: Uint8Array) => number;

/** Answers the call whose block is at an address of the app's memory. Returns false for an unknown name. */
export type HostCall = (memory: Uint8Array, at: number) => boolean;

/** firmware/sdk/host.ts draws the block. */
const RESULT = 24;
const BYTES = 32;
const COUNT = 36;
const NAME_LENGTH = 40;
const NAME = 48;

/** An exception goes to `fail`, because it would otherwise look like a trap of the app. */
export function hostCallOf(
  functions: Readonly<Record<string, HostFunction>>,
  fail: (error: Error) => void,
): HostCall {
  return (memory, at) => {
    const block = Buffer.from(memory.buffer, memory.byteOffset + at);
    const name = block.toString("utf8", NAME, NAME + block.readUInt32LE(NAME_LENGTH));
    if (!Object.hasOwn(functions, name)) return false;
    const from = block.readUInt32LE(BYTES);
    const bytes = memory.subarray(from, from + block.readUInt32LE(COUNT));
    try {
      const result = functions[name]?.(
        block.readDoubleLE(0),
        block.readDoubleLE(8),
        block.readDoubleLE(16),
        bytes,
      );
      if (typeof result !== "number")
        throw new TardigradeError(
          "ARGUMENT",
          `The host function "${name}" must return a number, and cannot be async.`,
        );
      block.writeDoubleLE(result, RESULT);
      return true;
    } catch (error) {
      fail(error as Error);
      return false;
    }
  };
}
