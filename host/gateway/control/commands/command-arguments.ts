/** Checks the arguments of a command before it is sent, because the gateway can say what to write instead. */
import type { Command } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { Forms } from "../../../model/app-data/exchange.ts";
import { problemOfRow } from "../../../model/app-data/forms.ts";
import { problemOf } from "../../../model/outside-values.ts";
import type { CommandRequest } from "../../../model/service/commands.ts";
import type { DeclaredArgument } from "../../../model/service/devices.ts";
import { numberHint, textHint } from "../../../model/wording/hints.ts";
import { problem } from "./command-outcome.ts";

/** Arguments as they are sent. Throws REQUEST_INVALID saying what to write instead. */
export function checkedArguments(
  device: string,
  request: CommandRequest,
  declared: readonly DeclaredArgument[] | undefined,
): Command["args"] {
  const refuse = (message: string): never => {
    throw problem("REQUEST_INVALID", device, message);
  };
  const args = Object.entries(request.args ?? {}).map(([key, value]) => ({ key, value }));
  const wrong = problemOf(request.name, true);
  if (wrong !== undefined) refuse(`The command's name ${wrong}.`);
  if (args.length > LIMITS.COMMAND_ARGS_MAX)
    refuse(`A command can have at most ${LIMITS.COMMAND_ARGS_MAX} arguments.`);
  for (const { key, value } of args) {
    const invalid = value === null ? "must not be null" : problemOf(key, value);
    if (invalid !== undefined) refuse(`The argument "${key}" ${invalid}.`);
  }
  const misfit = misfitOf(request, declared);
  if (misfit !== undefined) refuse(misfit);
  return args as Command["args"];
}

/** A choice such as "200" may be written as the number 200, as YAML and the command line read it. */
export function withChoicesAsText(request: CommandRequest, forms: Forms | undefined): CommandRequest {
  const form = forms?.list.find((one) => one.kind === "command" && one.name === request.name);
  const chosen = (form?.fields ?? []).flatMap(({ name, choices }) => {
    const given = request.args?.[name];
    const choice = choices?.find((one) => one.trim() !== "" && Number(one) === given);
    return choice === undefined ? [] : [[name, choice] as const];
  });
  return chosen.length === 0
    ? request
    : { ...request, args: { ...request.args, ...Object.fromEntries(chosen) } };
}

/** Says why an app has refused the arguments, as far as its form shows that. */
export function misfitOfForm({ name, args }: Command, forms: Forms | undefined): string | undefined {
  const form = forms?.list.find((one) => one.kind === "command" && one.name === name);
  return form && problemOfRow(form.fields, Object.fromEntries(args.map(({ key, value }) => [key, value])));
}

/** Says why a board would refuse the arguments. `declared` is undefined for a third-party device. */
function misfitOf(
  { name: command, args = {} }: CommandRequest,
  declared: readonly DeclaredArgument[] | undefined,
): string | undefined {
  if (declared === undefined) return undefined;
  const own = declared.filter((argument) => argument.command === command);
  for (const [name, value] of Object.entries(args)) {
    const argument = own.find((candidate) => candidate.name === name);
    if (own.length > 0 && argument === undefined)
      return `${command} has no argument "${name}"; it takes ${own.map(described).join(", ")}.`;
    const misfit = argument?.text ? textMisfit(argument, value) : numberMisfit(name, argument, value);
    if (misfit !== undefined) return misfit;
  }
  return undefined;
}

function textMisfit({ name, high }: DeclaredArgument, value: unknown): string | undefined {
  if (typeof value !== "string") return `${name} must be a string.${textHint(name, value)}`;
  const bytes = new TextEncoder().encode(value).length;
  return bytes > high ? `${name} can have at most ${high} bytes, not ${bytes}.` : undefined;
}

function numberMisfit(
  name: string,
  argument: DeclaredArgument | undefined,
  value: unknown,
): string | undefined {
  if (typeof value === "string")
    return `${name} must be a number${rangeOf(argument)}, not "${value}".${numberHint(name, value)}`;
  if (argument !== undefined && !(Number(value) >= argument.low && Number(value) <= argument.high))
    return `${name} must be${rangeOf(argument)}, not ${value}.`;
  return undefined;
}

const described = ({ name, low, high, text }: DeclaredArgument): string =>
  `${name} (${text ? "a text" : `${low} to ${high}`})`;
const rangeOf = (argument: DeclaredArgument | undefined): string =>
  argument === undefined ? "" : ` ${argument.low} to ${argument.high}`;
