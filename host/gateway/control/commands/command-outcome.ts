/** How a command ended, as its caller is told. */
import { type ErrorContext, TardigradeError } from "../../../../protocols/error.ts";
import type { Command, CommandResult } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import type { CommandView } from "../../../model/service/commands.ts";
import { duration } from "../../../model/wording/amounts.ts";

/** What a key's request is compared by: the same arguments in any order. */
export function argsText({ args }: Command): string {
  return JSON.stringify(
    args.toSorted((a, b) => (a.key < b.key ? -1 : 1)).map(({ key, value }) => [key, value]),
  );
}

/** The device's answer, to whoever asks under its key. */
export async function answered(view: CommandView): Promise<CommandView> {
  if (view.state === "failed") throw rejection(view);
  return view;
}

export function rejection({
  device,
  id,
  name,
  code = "COMMAND_FAILED",
  percent,
  reason,
}: CommandView): TardigradeError {
  const what =
    percent === undefined || (percent === 0 && reason)
      ? `refused ${name}`
      : `failed at ${percent} % of ${name}`;
  const message = `${device} ${what}: ${reason ?? ERRORS[code].help}`;
  return problem("COMMAND_REJECTED", device, message, { deviceCode: code, id });
}

export function endedView(
  view: CommandView,
  { result }: CommandResult,
  code: ErrorCode | undefined,
  endedMs: number,
): CommandView {
  return {
    ...view,
    ...(code === undefined ? { state: "acked" } : { state: "failed", code }),
    ...(code === undefined && view.percent !== undefined && { percent: 100 }),
    endedMs,
    ...(result === undefined ? {} : { result }),
  };
}

interface Unanswered {
  readonly device: string;
  readonly command: Command;
  readonly key: string | undefined;
  readonly wasSent: boolean;
  readonly percent?: number;
}

export function timeoutText(
  { device, command, key, wasSent, percent }: Unanswered,
  timeoutMs: number,
  sleepsMs = 0,
): string {
  const { name } = command;
  if (!wasSent && sleepsMs > 0)
    return `${device} sleeps for another ${duration(sleepsMs)}, so the command ${name} was not delivered and has been cancelled. Give it a longer timeout.`;
  if (!wasSent)
    return `${device} was offline for ${timeoutMs} ms, so the command ${name} was not delivered and has been cancelled.`;
  if (percent === undefined) return `${device} did not answer ${name} within ${timeoutMs} ms.`;
  const remedy =
    key === undefined
      ? "Give it a longer timeout next time."
      : `To wait for it again, repeat it with the key ${key}.`;
  // An app that reports no progress stays at 0 %.
  const progress = percent === 0 ? `was still running ${name}` : `had done ${percent} % of ${name}`;
  return `${device} ${progress} after ${timeoutMs} ms, and was not stopped. ${remedy}`;
}

/** `isKept` says that the next start of the gateway will deliver the command. */
export function closingError(
  { device, command, sent }: Pick<Unanswered, "device" | "command"> & { readonly sent: object | undefined },
  isKept: boolean,
): TardigradeError {
  if (isKept) {
    const message = `The gateway is shutting down. It keeps the command ${command.name}, and sends it when ${device} wakes.`;
    return problem("COMMAND_TIMEOUT", device, message, { id: command.id, isRunning: true });
  }
  const outcome = sent === undefined ? "the command was not delivered" : "the command's outcome is unknown";
  return problem("COMMAND_TIMEOUT", device, `The gateway is shutting down; ${outcome}.`);
}

export function problem(
  code: ErrorCode,
  device: string,
  message: string,
  context: ErrorContext = {},
): TardigradeError {
  return new TardigradeError(code, message, { context: { component: "commands", device, ...context } });
}
