/** Sets a device's desired values, and waits a moment to see whether its app refuses one. */

import type { Value } from "../../protocols/messages.generated.ts";
import { systemClock } from "../io/clock.ts";
import type { ShadowView } from "../model/service/shadows.ts";
import type { BridgeClient } from "./bridge-client.ts";

/** An app that is online has usually refused a value by then, if it is going to. */
const REFUSAL_MS = 500;

/** Returns the shadow as it was stored, or as it is after a refusal. */
export async function setAndHearRefusal(
  bridge: Pick<BridgeClient, "request">,
  request: {
    readonly device: string;
    readonly desired: Record<string, Value | null>;
    readonly enforce?: true;
  },
): Promise<ShadowView> {
  const keys = Object.keys(request.desired);
  const stored = await bridge.request("shadow/set", request);
  if (!keys.some((key) => key in stored.delta)) return stored;
  await new Promise<void>((resolve) => systemClock().alarm(REFUSAL_MS, resolve));
  const later = await bridge.request("shadow/get", { device: request.device }).catch(() => stored);
  return keys.some((key) => later.refused?.[key]) ? later : stored;
}
