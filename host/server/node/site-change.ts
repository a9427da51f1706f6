/** Notices that a node must restart because it has entered or left a site. */

import { isMember } from "../../config/membership-file.ts";
import { onBeat } from "../../io/beat.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import type { Clock } from "../../io/seams.ts";

const LOOK_MS = 500;

/** `tardi cluster invite` and `tardi cluster alone` change the data folder while the gateway runs. */
export function whenSiteChanged(
  data: string,
  wasAlone: boolean,
  clock: Clock,
): { readonly promise: Promise<"changed">; stop(): void } {
  const { promise, resolve } = Promise.withResolvers<"changed">();
  const stop = onBeat(LOOK_MS, heartbeatClock(clock), () => {
    if (isMember(data) === wasAlone) resolve("changed");
  });
  return { promise, stop };
}
