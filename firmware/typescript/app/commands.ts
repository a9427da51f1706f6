/** Commands. */
import * as sdk from "tardigrade/firmware";
import { isSmallestForm, mayReturnPromise } from "../library/primitives";
import { refuseCommand } from "./app-data.ts";
import { type Argument, type ArgumentValues, type FieldOptions, isAllowed, offerFields } from "./fields.ts";

/**
 * A number or a boolean that a handler returns is the command's result. An async handler keeps the command
 * open until it ends, and can report 0 to 100 percent meanwhile. Its boolean result arrives as 1 or 0.
 */
export type CommandHandler<Values> = (
  values: Values,
  progress: (percent: number) => void,
  // biome-ignore lint/suspicious/noConfusingVoidType: a handler need not return anything.
) => void | number | boolean | Promise<void | number | boolean>;

/**
 * Throw this in a handler to fail its command. The caller gets the message, which is also logged. Other exceptions
 * restart the app.
 */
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
      const argument: FieldOptions = args[key];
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
      if (handle >= 0) void runToEnd(name, handle, handler, values);
      return Math.min(handle, 0);
    }
    try {
      const result: unknown = handler(values as never, ignoreProgress);
      if (typeof result === "number") received.answer(result);
      else if (typeof result === "boolean") received.answerBool(result);
      return 0;
    } catch (error) {
      return statusOf(name, error);
    }
  });
  let hasMore = false;
  for (const key in args) {
    declare(key, args[key]);
    if (!isSmallestForm() && tellsMore(args[key])) hasMore = true;
  }
  if (hasMore) offerFields("C", name, args);
}

const text = new sdk.Text(48);

function declare(name: string, argument: FieldOptions): void {
  if (argument.type === "string") sdk.commandText(name, argument.maxBytes);
  else sdk.commandArgument(name, argument.min ?? 0, argument.max ?? 1);
  if (!isSmallestForm() && argument.default !== undefined && !isAllowed(argument.default, argument))
    throw new RangeError("A default must be within its argument's range or choices.");
}

function read(received: sdk.Args, name: string, argument: FieldOptions): number | string | undefined {
  if (argument.type === "string") return received.text(name, text) ? text.toString() : undefined;
  const value = received.number(name, NaN);
  return Number.isNaN(value) ? undefined : value;
}

/** The hello has only the ranges of the arguments. */
function tellsMore({ choices, default: initial, isOptional, label, unit }: FieldOptions): boolean {
  return (choices ?? initial ?? isOptional ?? label ?? unit) !== undefined;
}

function statusOf(name: string, error: unknown): number {
  if (!(error instanceof CommandError)) throw error;
  if (!isSmallestForm()) refuseCommand(name, error.message);
  console.warn(error.message);
  return -sdk.COMMAND_FAILED;
}

function ignoreProgress(): void {}

async function runToEnd(
  name: string,
  handle: number,
  handler: CommandHandler<never>,
  values: unknown,
): Promise<void> {
  try {
    const result: unknown = await handler(
      values as never,
      (percent) => void sdk.commandProgress(handle, percent),
    );
    sdk.commandFinish(handle, 0, typeof result === "number" || typeof result === "boolean" ? +result : NaN);
  } catch (error) {
    sdk.commandFinish(handle, statusOf(name, error));
  }
}
