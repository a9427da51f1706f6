/** Keeps an alert open while devices can log in with restored passwords that no admin has checked. */
import type { AccessControl } from "../../access/access-control.ts";
import type { ErrorMonitor } from "../../gateway/data/errors/error-monitor.ts";
import type { Clock, Dispose } from "../../io/seams.ts";

const ALERT = "restored passwords";
const LOOK_MS = 2_000;
const NAMED_MAX = 10;

export function alertUncheckedDevices(
  access: Pick<AccessControl, "uncheckedDevices">,
  monitor: Pick<ErrorMonitor, "raise" | "clear">,
  clock: Clock,
): Dispose {
  let stop: Dispose = () => undefined;
  const look = (): void => {
    const ids = access.uncheckedDevices;
    // Only a restore marks a device, so there is nothing to look for afterwards.
    if (ids.length === 0) return void monitor.clear(ALERT);
    const rest = ids.length > NAMED_MAX ? ` and ${ids.length - NAMED_MAX} more` : "";
    monitor.raise(ALERT, {
      code: "UNAUTHORIZED",
      message: `The restore may have brought back revoked passwords of these devices: ${ids.slice(0, NAMED_MAX).join(", ")}${rest}.`,
      advice:
        "On the gateway's machine, check `tardi device list`, revoke each device that must not log in, and run `tardi user resume`.",
    });
    stop = clock.alarm(LOOK_MS, look, { background: true });
  };
  look();
  return () => stop();
}
