/** Commands. */
import * as sdk from "tardigrade/firmware";
import { mayReturnPromise } from "../library/primitives";

/** An argument is required, unless it has a `default` or `isOptional`. A string has up to 48 bytes. */
export type Argument = { readonly isOptional?: boolean } & (
  | { readonly type: "number"; readonly min: number; readonly max: number; readonly default?: number }
  | { readonly type: "boolean"; readonly default?: boolean }
  | {
      readonly type: "string";
      readonly choices?: readonly string[];
      readonly maxBytes?: number;
      readonly default?: string;
    }
);

/** The values that a handler gets for its declared arguments. */
export type ArgumentValues<Declared extends Record<string, Argument>> = {
  [Name in keyof Declared]:
    | (Declared[Name] extends { choices: readonly (infer Choice)[] }
        ? Choice
        : { number: number; boolean: boolean; string: string }[Declared[Name]["type"]])
    | (Declared[Name] extends { type: string; isOptional?: false } | { default: NonNullable<unknown> }
        ? never
        : undefined);
};

/**
 * A number or a boolean that a handler returns is the command's result. An async handler keeps the command
 * open until it ends, and can report 0 to 100 percent meanwhile. Its boolean result arrives as 1 or 0.
 */
export type CommandHandler<Values> = (
  values: Values,
  progress: (percent: number) => void,
  // biome-ignore lint/suspicious/noConfusingVoidType: a handler need not return anything.
) => void | number | boolean | Promise<void | number | boolean>;

/** Throw this in a handler to fail its command. The message is logged. Other exceptions restart the app. */
export class CommandError extends Error {
  override name = "CommandError";
}

/**
 * Declares one of up to eight commands, which can have eight arguments in all. The handler runs only if the
 * arguments are as declared. It needs the capability `commands`.
 * @example command("dose", { ml: { type: "number", min: 1, max: 50 } }, ({ ml }) => dose(ml));
 * @setup
 */
export function command<const Declared extends Record<string, Argument>>(
  name: string,
  args: Declared,
  handler: CommandHandler<ArgumentValues<Declared>>,
): void {
  sdk.onCommand(name, (received) => {
    const values: Record<string, unknown> = {};
    for (const key in args) {
      const argument: Fields = args[key];
      const value = read(received, key, argument) ?? argument.default;
      if (value === undefined ? !argument.isOptional : !isAllowed(value, argument)) {
        // The response has only a code, so an error record names the argument.
        sdk.reportError(sdk.ARGUMENT, key, 0, sdk.WARNING);
        return -sdk.ARGUMENT;
      }
      values[key] = argument.type === "boolean" && value !== undefined ? !!value : value;
    }
    if (mayReturnPromise(handler)) {
      // This precedes the handler, which must not begin if four commands are open. Also, released firmware
      // forgets which command is running as soon as the app logs or reports anything.
      const handle = received.defer();
      if (handle >= 0) void runToEnd(handle, handler, values);
      return Math.min(handle, 0);
    }
    try {
      const result: unknown = handler(values as never, ignoreProgress);
      if (typeof result === "number") received.answer(result);
      else if (typeof result === "boolean") received.answerBool(result);
      return 0;
    } catch (error) {
      return statusOf(error);
    }
  });
  for (const key in args) declare(key, args[key]);
}

interface Fields {
  readonly type: string;
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly string[];
  readonly maxBytes?: number;
  readonly default?: unknown;
  readonly isOptional?: boolean;
}

const text = new sdk.Text(48);

function declare(name: string, argument: Fields): void {
  if (argument.type === "string") sdk.commandText(name, argument.maxBytes);
  else sdk.commandArgument(name, argument.min ?? 0, argument.max ?? 1);
  if (argument.default !== undefined && !isAllowed(argument.default, argument))
    throw new RangeError("A default must be within its argument's range or choices.");
}

function read(received: sdk.Args, name: string, argument: Fields): number | string | undefined {
  if (argument.type === "string") return received.text(name, text) ? text.toString() : undefined;
  const value = received.number(name, NaN);
  return Number.isNaN(value) ? undefined : value;
}

function isAllowed(value: unknown, { min, max, choices }: Fields): boolean {
  if (typeof value === "string") return choices === undefined || choices.includes(value);
  if (typeof value !== "number") return true;
  return min === undefined || max === undefined ? value === 0 || value === 1 : value >= min && value <= max;
}

function statusOf(error: unknown): number {
  if (!(error instanceof CommandError)) throw error;
  console.warn(error.message);
  return -sdk.COMMAND_FAILED;
}

function ignoreProgress(): void {}

async function runToEnd(handle: number, handler: CommandHandler<never>, values: unknown): Promise<void> {
  try {
    const result: unknown = await handler(
      values as never,
      (percent) => void sdk.commandProgress(handle, percent),
    );
    sdk.commandFinish(handle, 0, typeof result === "number" || typeof result === "boolean" ? +result : NaN);
  } catch (error) {
    sdk.commandFinish(handle, statusOf(error));
  }
}
