/** Sends each receiver a test notification, and calls the watchdog. */

import { generalReceivers } from "../../model/alerts/match.ts";
import type { AlertSettings, Receiver } from "../../model/alerts/settings.ts";
import type { ReceiverTest } from "../../model/service/alerts.ts";
import type { GatewayHost } from "../feature-api/feature.ts";

type Host = Pick<GatewayHost, "site" | "clock" | "timeZone">;

export function testReceivers(settings: AlertSettings, host: Host): Promise<ReceiverTest[]> {
  const watchdog = settings.heartbeat ? [{ name: "heartbeat.url", send: settings.heartbeat.send }] : [];
  return Promise.all([...generalReceivers(settings), ...watchdog].map((one) => testReceiver(one, host)));
}

export async function testReceiver(
  receiver: Receiver,
  { site, clock, timeZone }: Host,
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
