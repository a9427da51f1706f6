/** Questions about many devices, while gateways die. */

import { setTimeout as sleep } from "node:timers/promises";
import { ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";
import type { Verb } from "../../../gateway/assembly/operation-table.ts";

const SETTLE_MS = 90_000;
const AT_ONCE = 50;

interface Question<Answer> {
  readonly verb: Verb;
  readonly body?: object;
  readonly holds?: (answer: Answer) => boolean;
}

/** Asks for each device until its answer holds; false when the time is over first. */
export async function askEach<Answer>(
  bridge: BridgeClient,
  devices: readonly string[],
  { verb, body, holds = () => true }: Question<Answer>,
): Promise<boolean> {
  const left = new Set(devices);
  const ask = async (device: string): Promise<void> => {
    const answer = await bridge
      .request(verb, { ...body, device }, { timeoutMs: 2000, isRepeatable: true })
      .catch(ignoring(OUTAGES, "DEVICE_UNKNOWN", "COMMAND_TIMEOUT"));
    if (answer !== undefined && holds(answer as Answer)) left.delete(device);
    else await sleep(100);
  };
  for (const endMs = performance.now() + SETTLE_MS; left.size > 0 && performance.now() < endMs;)
    await Promise.all([...left].slice(0, AT_ONCE).map(ask));
  return left.size === 0;
}
