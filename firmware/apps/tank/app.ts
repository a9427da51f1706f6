/** A fermentation tank. A glycol valve holds its temperature, or follows a profile. Wiring: wiring.svg. */
import {
  Button,
  command,
  Ds18b20,
  event,
  every,
  I2c,
  metric,
  OneWire,
  onAnyChange,
  RotaryEncoder,
  round,
  Ssd1306,
  Switch,
  setting,
  state,
  stored,
  twoPointControl,
} from "tardigrade/app";
import { ALE, checkProfile, pointsIn, targetAt } from "./profile.ts";

const probe = new Ds18b20(new OneWire(10));
const valve = new Switch("cooling", 3, { offLevel: "low", minOffMs: 120_000, label: "Glycol valve" });
const screen = new Ssd1306(new I2c(6, 7));
const knob = new RotaryEncoder(8, 9);
const push = new Button(2);

const mode = setting("mode", "off", { choices: ["off", "hold", "profile"], label: "Mode" });
const hold = setting("hold", 18, { min: -2, max: 40, step: 0.5, unit: "Cel", label: "Hold at" });
const profile = setting("points", ALE, {
  label: "Profile",
  fields: {
    day: { type: "number", min: 0, max: 999 },
    celsius: { type: "number", min: -2, max: 40, unit: "Cel" },
  },
  check: checkProfile,
  wasNamed: "profile",
  migrate: (saved: unknown) => pointsIn(String(saved)),
});
const batch = state("batch", "", { isSaved: true, label: "Batch" });
setting("og", 1.05, { min: 1, max: 1.15, step: 0.001, label: "Original gravity" });
const minutes = stored("minutes", 0);
const beer = metric("temperature", "Cel", { sendEveryMs: 60_000 });
const targetMetric = metric("target", "Cel", { filters: [round(2)] });
const dayMetric = metric("day", "d", { filters: [round(2)] });

const day = () => minutes.value / 1440;
const wanted = () => (mode.value === "profile" ? targetAt(profile.value, day()) : hold.value);
const target = () => (mode.value === "off" ? undefined : wanted());

function show() {
  screen.print(0, batch.value);
  screen.print(2, beer.value === undefined ? "PROBE FAULT" : `Beer ${beer.value.toFixed(1)}°C`);
  screen.print(4, mode.value === "off" ? "Off" : `${mode.value} ${wanted().toFixed(1)}°C`);
  screen.print(6, `Day ${day().toFixed(1)} ${valve.isOn ? "COOL" : ""}`);
}

export function setup() {
  twoPointControl(beer, valve, { target, effect: "lowers", below: 0.1, above: 0.3, timeoutMs: 60_000 });
  command("start", { name: { type: "string", maxBytes: 21 } }, ({ name }) => {
    minutes.set(0);
    batch.set(name);
    mode.set("profile");
    event("batch-started");
  });
  command("skip", { day: { type: "number", min: 0, max: 60, default: 0 } }, ({ day }) => {
    minutes.set(Math.max(minutes.value, day * 1440));
  });
  knob.onTurn((direction) => {
    hold.set(Math.min(40, Math.max(-2, Math.round(wanted() * 2) / 2 + direction * 0.5)));
    mode.set("hold");
  });
  push.onClick(() => mode.set("profile"));
  push.onLongPress(() => mode.set("off"));
  onAnyChange(show);
  every(20_000, async () => beer.record((await probe.measure())?.celsius));
  every(60_000, () => {
    if (mode.value === "off") return;
    minutes.add(1);
    targetMetric.record(wanted());
    dayMetric.record(day());
  });
}
