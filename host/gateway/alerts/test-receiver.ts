/** Sends a receiver a test notification. */

import type { Receiver } from "../../model/alerts/settings.ts";
import type { ReceiverTest } from "../../model/service/alerts.ts";
import type { GatewayHost } from "../feature-api/feature.ts";

export async function testReceiver(
  receiver: Receiver,
  { site, clock, timeZone }: Pick<GatewayHost, "site" | "clock" | "timeZone">,
): Promise<ReceiverTest> {
  const [raisedMs, summary] = [clock.wallMs(), "This is a test notification; nothing is wrong"];
  const alert = {
    id: "test",
    code: "TEST",
    severity: "info",
    summary,
    message: `${summary}.`,
    raisedMs,
  } as const;
  try {
    await receiver.send({
      id: `${site}-${raisedMs}-test`,
      site,
      ...(timeZone && { timeZone }),
      status: "firing",
      alert,
    });
    return { receiver: receiver.name, ok: true };
  } catch (error) {
    return {
      receiver: receiver.name,
      ok: false,
      reason: error instanceof Error ? error.message : String(error),
    };
  }
}
