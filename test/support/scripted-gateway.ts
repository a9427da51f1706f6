/**
 * Runs commands against a gateway whose answers the test sets, without any connection. The time is
 * 2026-03-01 12:00, and the machine's zone is UTC.
 */
import { afterEach, beforeEach, expect, type MockInstance, vi } from "vitest";
import { BridgeClient } from "../../host/client/bridge-client.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { outputOf, tardi } from "./command-line.ts";

export const NOW_MS = Date.UTC(2026, 2, 1, 12);

export interface ScriptedGateway {
  /** By verb. A function computes the answer from the request, and an error is thrown. */
  answers: Record<string, unknown>;
  /** Returns the requests since the last call, each as its verb and its body. */
  asked(): unknown[][];
  /** The time limit of the last request of each verb. */
  timeoutsMs: Record<string, number | undefined>;
  /** Whether the last command has asked for a connection that comes back after a loss. */
  reconnects: boolean;
  /** The connection to the broker, for a command that uses it directly. */
  client: object;
}

/** Call it at the top level. Each test must close all connections that it has opened. */
export function scriptedGateway(): ScriptedGateway {
  const requests: unknown[][] = [];
  const gateway: ScriptedGateway = {
    answers: {},
    timeoutsMs: {},
    reconnects: false,
    client: {},
    asked: () => requests.splice(0),
  };
  let openCount = 0;
  let spies: MockInstance[] = [];
  const request = async (verb: string, body = {}, options: { timeoutMs?: number } = {}): Promise<unknown> => {
    requests.push([verb, JSON.parse(JSON.stringify(body))]);
    gateway.timeoutsMs[verb] = options.timeoutMs;
    const given = gateway.answers[verb] ?? new TardigradeError("REQUEST_UNKNOWN", `No answer to ${verb}.`);
    const answer = typeof given === "function" ? await given(body, options) : given;
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const close = async (): Promise<void> => {
    openCount -= 1;
  };
  const open = async (_options: unknown, reconnects = false): Promise<BridgeClient> => {
    openCount += 1;
    gateway.reconnects = reconnects;
    return Object({ request, close, client: gateway.client });
  };
  beforeEach(() => {
    openCount = 0;
    requests.length = 0;
    gateway.answers = {};
    vi.stubEnv("TZ", "UTC");
    spies = [
      vi.spyOn(BridgeClient, "open").mockImplementation(open),
      vi.spyOn(Date, "now").mockReturnValue(NOW_MS),
    ];
  });
  afterEach(() => {
    for (const spy of spies) spy.mockRestore();
    vi.unstubAllEnvs();
    expect(openCount, "connections that are left open").toBe(0);
  });
  return gateway;
}

/** Joins all lines, and drops the padding of tables. */
export const flat = (text: string): string => text.replace(/\s+/g, " ").trim();

/** Expects a command line, or a function, to print exactly this. The layout does not count. */
export async function prints(work: string | (() => unknown), expected: string): Promise<void> {
  expect.soft(flat(await (typeof work === "string" ? tardi(work) : outputOf(work)))).toBe(flat(expected));
}

/** Expects a command line to print this among other things. */
export async function says(line: string, expected: string): Promise<void> {
  expect.soft(flat(await tardi(line))).toContain(flat(expected));
}

/** Returns what a command line prints with --json, which must be nothing else. */
export async function jsonOf(line: string): Promise<unknown> {
  return JSON.parse((await tardi(`${line} --json`)).replace(/exit 1$/, ""));
}

export function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at));
}
