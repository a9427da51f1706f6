/** Applies settings to a group over MQTT, and keeps asking until the outcome is known. */
import { TardigradeError } from "../../protocols/error.ts";
import { systemClock } from "../io/clock.ts";
import { codeOf } from "../model/ports.ts";
import type { ApplyReport, ApplyRequest } from "../model/service/apply.ts";
import type { BridgeClient } from "./bridge-client.ts";

const ASK_MS = 5_000;

/** A takeover, the votes, and another takeover. */
const PATIENCE_MS = 90_000;

const PASSING = /^(GATEWAY_UNREACHABLE|LINK_DOWN|TIMED_OUT|QUEUE_FULL|KV_SESSION_EXPIRED)$/;

/** Under one id, so that whichever node speaks for the site by then gives the one outcome. */
export async function askUntilDecided(
  bridge: BridgeClient,
  tag: string,
  request: Required<ApplyRequest>,
): Promise<ApplyReport> {
  const clock = systemClock();
  for (const endMs = clock.monotonicMs() + PATIENCE_MS; clock.monotonicMs() < endMs;)
    try {
      return await bridge.request(
        "config/apply",
        { tag, ...request },
        { timeoutMs: ASK_MS, isRepeatable: true },
      );
    } catch (error) {
      if (!PASSING.test(codeOf(error))) throw error;
      await new Promise<void>((resolve) => clock.alarm(500, resolve));
    }
  throw new TardigradeError(
    "COMMAND_OUTCOME_UNKNOWN",
    "The site does not respond. The change is applied to all devices or to none; to find out which, " +
      `run this again with --id ${request.id}`,
  );
}
