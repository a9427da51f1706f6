/** A sewage lift station: two pumps that take turns, a level probe, a float switch, a current clamp and a flow meter on Modbus. */
import {
  Analog,
  event,
  every,
  HOLD_NONE,
  HOLD_RESTART,
  holdUpdates,
  Input,
  keepOffline,
  Modbus,
  median,
  metric,
  PULL_UP,
  Switch,
  setting,
  state,
  stored,
  Uart,
} from "tardigrade/app";

export function station(): void {
  const pumps = [6, 7].map(
    (pin, at) => new Switch(`pump${at + 1}`, pin, { offLevel: "low", minOffMs: 5000 }),
  );
  const float = new Input(14, PULL_UP);
  const probe = new Analog(0);
  const clamp = new Analog(1);
  const meter = new Modbus(new Uart(8, 9, 9600), 1, { enablePin: 10 });
  const level = metric("level", "cm", { filters: [median(3)], sendOnChange: 5 });
  const current = metric("current", "A", { sendOnChange: 0.5 });
  const flow = metric("flow", "L/s", { sendOnChange: 0.5 });
  const hours = metric("runHours", "h", { sendEveryMs: 60_000 });
  const runHours = stored("runHours", 0);
  const high = state("highLevel", false, { deviceClass: "problem" });
  const start = setting("start", 120, { min: 20, max: 300, unit: "cm" });
  const stop = setting("stop", 40, { min: 10, max: 200, unit: "cm" });
  const span = setting("span", 400, { min: 100, max: 1000, unit: "cm" });
  let lead = 0;
  let isPumping = false;

  keepOffline();
  every(1000, () => {
    level.record(probe.measure(0, span.value));
    current.record(clamp.measure(0, 30) ?? 0);
    high.set(!float.read());
    const cm = level.value ?? 0;
    const shouldPump = high.value || (cm > stop.value && (isPumping || cm >= start.value));
    if (isPumping && !shouldPump) lead = 1 - lead;
    if (!isPumping && shouldPump) event("pump-start", { value: lead + 1 });
    isPumping = shouldPump;
    pumps[lead].write(isPumping);
    pumps[1 - lead].write(high.value);
    for (const pump of pumps) if (pump.isOn) runHours.add(1 / 3600);
    hours.record(runHours.value);
    holdUpdates(isPumping ? HOLD_RESTART : HOLD_NONE);
  });
  every(10_000, async () => flow.record((await meter.readInputs(0, 2))?.float(0)));
}
