/** Tells when the demo may erase a disk. No site can survive the loss of a reading's only copy. */

import { ignoring, NETWORK_FAILURES } from "../../../../protocols/dropped-errors.ts";
import type { Clock } from "../../../io/seams.ts";
import type { GatewayInfo } from "../../../model/service/service.ts";

const WAIT_MS = 60_000;
const LOOK_MS = 250;

/** Resolves to true when every gateway is in sync, and to false if one has ended or the time is over. */
export async function untilInSync(httpPorts: readonly number[], clock: Clock): Promise<boolean> {
  for (const endMs = clock.monotonicMs() + WAIT_MS; clock.monotonicMs() < endMs;) {
    const answers = await Promise.all(httpPorts.map(isInSync)).catch(ignoring(NETWORK_FAILURES));
    if (answers === undefined) return false;
    if (answers.every(Boolean)) return true;
    await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
  }
  return false;
}

async function isInSync(port: number): Promise<boolean> {
  const answer = await fetch(`http://127.0.0.1:${port}/api/info`, { signal: AbortSignal.timeout(WAIT_MS) });
  return ((await answer.json()) as GatewayInfo).shared?.isInSync === true;
}
