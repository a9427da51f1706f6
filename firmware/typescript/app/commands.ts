/** Commands. */
import * as sdk from "tardigrade/firmware";
import {
  forEachField,
  isDeferred,
  labelCommand,
  mapFields,
  mayReturnPromise,
  rethrow,
  runningCommand,
  thrownValue,
} from "../library/primitives";
import { refuseCommand } from "./app-data.ts";
import { type Argument, type ArgumentValues, type FieldOptions, isAllowed, offerFields } from "./fields.ts";
import { beginTask, type Task } from "./tasks.ts";

/**
 * A number or a boolean that a handler returns is the command's result. An async handler keeps the command
 * open until it ends, and can report 0 to 100 percent meanwhile. Its boolean result arrives as 1 or 0. The command
 * fails if a `runFor()` that the handler has started ends early meanwhile.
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
 * Declares one of up to eight commands, which can have eight arguments in all. The large layout and Wi-Fi boards
 * allow 32 and 128. The handler runs only if the arguments are as declared. It needs the capability `commands`.
 * @example command("dose", { ml: { type: "number", min: 1, max: 50 } }, ({ ml }) => dose(ml));
 * @setup
 */
export function command<const Declared extends Record<string, Argument>>(
  name: string,
  args: Declared,
  handler: CommandHandler<ArgumentValues<Declared>>,
  options?: { readonly label?: string },
): void {
  latest = { index: sdk.onCommand(name, receive), name, args, handler, before: latest };
  const label = options?.label;
  if (label !== undefined) labelCommand(latest.index, label);
  hasMore = false;
  forEachField<FieldOptions, undefined>(args, declare);
  if (hasMore) offerFields("C", name, args);
}

interface Command {
  readonly index: number;
  readonly name: string;
  readonly args: Readonly<Record<string, FieldOptions>>;
  readonly handler: CommandHandler<never>;
  readonly before: Command | undefined;
}

const text = new sdk.Text(48);
let latest: Command | undefined;
/** Whether an argument of the command that is being declared needs more than the hello tells. */
let hasMore = false;
/** The first argument of the running command that is not as declared. */
let refusedName: string | undefined;

/** One callback serves all commands. A closure for each would need the SDK's pool of 32 callbacks. */
function receive(received: sdk.Args): number {
  let one = latest;
  while (one !== undefined && one.index !== runningCommand()) one = one.before;
  return one === undefined ? 0 : run(one, received);
}

function run({ name, args, handler }: Command, received: sdk.Args): number {
  refusedName = undefined;
  const values = mapFields(args, checkedValue, received);
  const refused = refusedName;
  if (refused !== undefined) {
    // The response has only a code, so an error record names the argument.
    sdk.reportError(sdk.ARGUMENT, refused, 0, sdk.WARNING);
    return failure(sdk.ARGUMENT);
  }
  if (mayReturnPromise(handler)) {
    // This precedes the handler, which must not begin if four commands are open. Also, released firmware
    // forgets which command is running as soon as the app logs or reports anything.
    const handle = received.defer();
    if (handle >= 0) void runToEnd(name, handle, handler, values);
    return Math.min(handle, 0);
  }
  // The command is answered at once, so a run must report a later failure itself.
  const task = beginTask();
  if (task !== undefined) task.isWatched = false;
  try {
    const result: unknown = handler(values as never, ignoreProgress);
    if (typeof result === "number") received.answer(result);
    else if (typeof result === "boolean") received.answerBool(result);
    return task === undefined ? 0 : statusOf(name, task);
  } catch {
    return statusOfCaught(name);
  }
}

function declare(name: string, argument: FieldOptions): void {
  if (argument.type === "string") sdk.commandText(name, argument.maxBytes);
  else sdk.commandArgument(name, argument.min ?? 0, argument.max ?? 1);
  if (argument.default !== undefined && !isAllowed(argument.default, argument))
    throw new RangeError("A default must be within its argument's range or choices.");
  if (tellsMore(argument)) hasMore = true;
}

function checkedValue(name: string, argument: FieldOptions, received: sdk.Args): unknown {
  const value = read(received, name, argument) ?? argument.default;
  if (value === undefined ? !argument.isOptional : !isAllowed(value, argument)) refusedName ??= name;
  return argument.type === "boolean" && value !== undefined ? !!value : value;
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

function statusOf(name: string, { failure: reason }: Task): number {
  if (reason === undefined) return 0;
  refuseCommand(name, reason);
  return failure(sdk.COMMAND_FAILED);
}

/** An error of the language itself is passed on before it is created, so the app needs no code for that. */
function statusOfCaught(name: string): number {
  const error = isDeferred() ? undefined : thrownValue();
  if (!(error instanceof CommandError)) return rethrow();
  refuseCommand(name, error.message);
  console.warn(error.message);
  return failure(sdk.COMMAND_FAILED);
}

/** The status stays a plain integer, which takes the least flash. */
function failure(code: number): number {
  return -code | 0;
}

function ignoreProgress(): void {}

async function runToEnd(
  name: string,
  handle: number,
  handler: CommandHandler<never>,
  values: unknown,
): Promise<void> {
  const task = beginTask();
  try {
    const result: unknown = await handler(
      values as never,
      (percent) => void sdk.commandProgress(handle, percent),
    );
    sdk.commandFinish(
      handle,
      task === undefined ? 0 : statusOf(name, task),
      typeof result === "number" || typeof result === "boolean" ? +result : NaN,
    );
  } catch {
    sdk.commandFinish(handle, statusOfCaught(name));
  }
  if (task !== undefined) task.isWatched = false;
}
