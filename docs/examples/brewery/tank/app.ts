/** A fermenter's controller. It follows its profile without a gateway, and keeps its place in flash. */
import {
  Button,
  CommandError,
  command,
  Ds18b20,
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
import { checkSteps, DAY_MINUTES, FIRST_STEPS, minutesOf, STEP, targetAt } from "./profile";

const MINUTE_MS = 60_000;
/** This is more than the minutes of the longest step. */
const STEP_SPAN = 100_000;

const probe = new Ds18b20(new OneWire(22));
const valve = new Switch("cooling", 7, {
  label: "Cooling",
  offLevel: "high",
  minOnMs: 3 * MINUTE_MS,
  minOffMs: 5 * MINUTE_MS,
});
const display = new Ssd1306(new I2c(8, 9));
const knob = new RotaryEncoder(10, 11);
const button = new Button(12);

const mode = setting("mode", "empty", { choices: ["empty", "profile", "manual"], label: "Mode" });
const batch = setting("batch", "", { label: "Batch" });
const profile = setting("profile", FIRST_STEPS, { fields: STEP, check: checkSteps, label: "Profile" });
const setPoint = setting("setPoint", 18, { min: 0, max: 35, step: 0.5, unit: "Cel", label: "Manual target" });
const step = state("step", 0, { label: "Step" });
const day = state("day", 0, { label: "Day" });
const daysLeft = state("daysLeft", 0, { label: "Days left" });
const goal = state("goal", 0, { label: "Step ends at gravity" });
const temperature = metric("temperature", "Cel", { filters: [round(1)], sendEveryMs: 5 * MINUTE_MS });
const target = metric("target", "Cel", { filters: [round(1)], sendOnChange: 0.5 });

// One number holds both the step and its minutes, so that a power cut cannot separate them.
const place = stored("place", 0);
const ageMinutes = stored("age", 0);
const stepIndex = () => Math.floor(place.value / STEP_SPAN);
const stepMinutes = () => place.value % STEP_SPAN;
const beginNextStep = () => place.set((stepIndex() + 1) * STEP_SPAN);

function showProgress() {
  const isEmpty = mode.value === "empty";
  const all = profile.value;
  const minutesLeft = all.slice(stepIndex()).reduce((sum, one) => sum + minutesOf(one), -stepMinutes());
  step.set(isEmpty ? 0 : Math.min(stepIndex() + 1, all.length));
  day.set(isEmpty ? 0 : Math.floor(ageMinutes.value / DAY_MINUTES) + 1);
  daysLeft.set(isEmpty ? 0 : Math.ceil(Math.max(minutesLeft, 0) / DAY_MINUTES));
  goal.set(mode.value === "profile" ? (all.at(stepIndex())?.goal ?? 0) : 0);
  if (mode.value === "profile") target.record(targetAt(all, stepIndex(), stepMinutes()));
  else target.record(isEmpty ? undefined : setPoint.value);
}

async function passMinute() {
  const present = profile.value.at(stepIndex());
  if (mode.value !== "empty") ageMinutes.add(1);
  if (mode.value === "profile" && present !== undefined) {
    place.add(1);
    if (stepMinutes() >= minutesOf(present)) beginNextStep();
  }
  showProgress();
  temperature.record((await probe.measure())?.celsius);
}

function draw() {
  display.print(0, mode.value === "empty" ? "Empty" : batch.value);
  display.print(2, `Beer   ${temperature.value?.toFixed(1) ?? "--"} °C`);
  display.print(4, `Target ${target.value?.toFixed(1) ?? "--"} °C`);
  display.print(6, mode.value === "empty" ? "" : `Day ${day.value}, ${mode.value}`);
}

/** Takes over from the present target, and moves it by half a degree. */
function turn(direction: number) {
  if (target.value === undefined) return;
  setPoint.set(Math.min(Math.max(Math.round(target.value * 2 + direction) / 2, 0), 35));
  mode.set("manual");
}

export function setup() {
  command("start", { name: { type: "string" } }, (given) => {
    if (mode.value !== "empty") throw new CommandError("The tank is in use. Set its mode to empty first.");
    batch.set(given.name);
    place.set(0);
    ageMinutes.set(0);
    mode.set("profile");
  });
  // The command names its step, so that a late one cannot end the following step too.
  command("finish", { step: { type: "number", min: 1, max: 24 } }, (given) => {
    if (given.step === stepIndex() + 1) beginNextStep();
    showProgress();
  });
  knob.onTurn(turn);
  button.onClick(() => {
    if (mode.value === "manual") mode.set("profile");
  });
  mode.onChange((value) => {
    // Somebody may switch an empty tank off at once, and its last report must not keep the pump running.
    if (value === "empty") valve.write(false, true);
    showProgress();
  });
  profile.onChange(showProgress);
  setPoint.onChange(showProgress);
  onAnyChange(draw);
  twoPointControl(temperature, valve, {
    target: () => target.value,
    effect: "lowers",
    below: 0.3,
    above: 0.3,
    timeoutMs: 3 * MINUTE_MS,
  });
  showProgress();
  every(MINUTE_MS, passMinute);
}
