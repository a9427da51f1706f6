/** Wakes every 15 minutes. It either records a level and connects every six hours, or connects with nothing to report. */
import { Analog, dutyCycle, metric, Output, setting, sleep } from "tardigrade/app";

const rail = new Output(4);
const probe = new Analog(0);
const level = metric("level", "mm");
const isIdle = setting("idle", false);

export function setup() {
  dutyCycle({ everyMs: 900_000, connectEveryMs: () => (isIdle.value ? 900_000 : 21_600_000) }, async () => {
    if (isIdle.value) return;
    rail.write(true);
    await sleep(20);
    level.record(probe.measure(0, 2000));
    rail.write(false);
  });
}
