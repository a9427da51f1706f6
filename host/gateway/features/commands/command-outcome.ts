/** How a command ended, as its caller is told. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Command } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import type { CommandView } from "./types.ts";

/** What a key's request is compared by: the same arguments in any order. */
export function argsText({ args }: Command): string {
  return JSON.stringify(
    args.toSorted((a, b) => (a.key < b.key ? -1 : 1)).map(({ key, value }) => [key, value]),
  );
}

/** The device's answer, to whoever asks under its key. */
export async function answered(view: CommandView, reason?: string): Promise<CommandView> {
  if (view.state === "failed") throw rejection(view, reason);
  return view;
}

export function rejection(
  { device, id, name, code = "COMMAND_FAILED" }: CommandView,
  reason?: string,
): TardigradeError {
  const message = `${device} refused ${name}: ${reason ?? ERRORS[code].help}`;
  return problem("COMMAND_REJECTED", device, message, { deviceCode: code, id });
}

export function problem(
  code: ErrorCode,
  device: string,
  message: string,
  context: Readonly<Record<string, string | number>> = {},
): TardigradeError {
  return new TardigradeError(code, message, { context: { component: "commands", device, ...context } });
}
