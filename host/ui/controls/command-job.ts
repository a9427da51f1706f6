/**
 * A command is a job that may outlast a request, and even the page. Each request has the job's idempotency key, so
 * the device carries the command out once, however often it is asked.
 */

import { useEffect } from "preact/hooks";
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { CommandView } from "../../model/service/commands.ts";
import { apply } from "../model.ts";
import { ApiError, ask, useStore } from "../store.ts";

export interface Job {
  readonly key: string;
  readonly body: object;
}

/** After these errors, the command may have begun, and its answer may still come. */
const OPEN_CODES = ["COMMAND_TIMEOUT", "GATEWAY_UNREACHABLE"];

/** Returns the open job if it asks for the same, and otherwise a new one. */
export function jobFor(body: object, open: Job | undefined): Job {
  if (JSON.stringify(open?.body) === JSON.stringify(body)) return open as Job;
  return { key: `page ${crypto.getRandomValues(new Uint32Array(3)).join("-")}`, body };
}

export function isStillOpen(error: unknown): boolean {
  return error instanceof ApiError && OPEN_CODES.includes(error.code);
}

/** Resolves with the device's answer, for however long the gateway says that the command is running. */
export async function runToEnd(device: string, { key, body }: Job): Promise<CommandView> {
  const path = `api/devices/${device}/commands`;
  const send = (): Promise<CommandView> =>
    ask(path, { method: "POST", body, headers: { "idempotency-key": key } });
  for (;;) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof ApiError && error.context.isRunning === true)) throw error;
    }
  }
}

/** A browser has only a few connections, so the page stops waiting for a sleeper's answer after this time. */
const QUEUE_MS = 2000;

/** Works like runToEnd(), but resolves with undefined if the command is left waiting for the board to wake. */
export async function queue(
  device: string,
  { key, body }: Job,
  timeoutMs: number,
): Promise<CommandView | undefined> {
  const [path, signal] = [`api/devices/${device}/commands`, AbortSignal.timeout(QUEUE_MS)];
  try {
    return await ask(path, {
      method: "POST",
      body: { ...body, timeoutMs },
      headers: { "idempotency-key": key },
      signal,
    });
  } catch (error) {
    if (!signal.aborted) throw error;
    const waiting = await ask<CommandView[]>(`${path}?idempotencyKey=${encodeURIComponent(key)}`);
    return waiting.length > 0 ? undefined : runToEnd(device, { key, body });
  }
}

/** Adds the commands that began before the page was loaded to the model. Events tell of their further course. */
export function useEarlierCommands(device: string, isWanted: boolean): void {
  const store = useStore();
  useEffect(() => {
    if (!isWanted || store.fleet !== undefined) return;
    const take = (all: readonly CommandView[]): void => {
      const known = store.model.commands.get(device)?.map(({ id }) => id) ?? [];
      for (const command of all)
        if (!known.includes(command.id)) apply(store.model, { type: "command", offset: -1, command });
      store.changed();
    };
    ask<CommandView[]>(`api/devices/${device}/commands`).then(take, ignoring(OUTAGES, "UNAUTHORIZED"));
  }, [device, isWanted]);
}
