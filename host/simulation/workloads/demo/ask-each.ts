/** Questions about many devices, while gateways die. */

import { setTimeout as sleep } from "node:timers/promises";
import { ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";
import type { Verb } from "../../../gateway/assembly/operation-table.ts";
import { counted, note } from "../../../terminal/output.ts";

const SETTLE_MS = 90_000;
const AT_ONCE = 50;

interface Question<Answer> {
  readonly verb: Verb;
  readonly body?: object;
  readonly holds?: (answer: Answer) => boolean;
}

/** Asks for each device until its answer holds. Returns false, and says why, if no further one does for SETTLE_MS. */
export async function askEach<Answer>(
  bridge: BridgeClient,
  devices: readonly string[],
  { verb, body, holds = () => true }: Question<Answer>,
): Promise<boolean> {
  const left = new Set(devices);
  const wrong = new Set<string>();
  let endMs = performance.now() + SETTLE_MS;
  const ask = async (device: string): Promise<void> => {
    const answer = await bridge
      .request(verb, { ...body, device }, { timeoutMs: 2000, isRepeatable: true })
      .catch(ignoring(OUTAGES, "DEVICE_UNKNOWN", "COMMAND_TIMEOUT"));
    if (answer !== undefined && holds(answer as Answer)) {
      left.delete(device);
      endMs = performance.now() + SETTLE_MS;
      return;
    }
    if (answer !== undefined) wrong.add(device);
    await sleep(100);
  };
  while (left.size > 0 && performance.now() < endMs) await Promise.all([...left].slice(0, AT_ONCE).map(ask));
  if (left.size === 0) return true;
  const [example] = left.intersection(wrong);
  note(
    example === undefined
      ? `The gateway has not answered "${verb}" for ${counted(left.size, "board")}.`
      : `The answer to "${verb}" is still not the expected one for ${example}, and ${counted(left.size - 1, "further board")} may differ too.`,
  );
  return false;
}
