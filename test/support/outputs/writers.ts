/** The people, sensors and buttons that compete for an output. */

import type { SeededRandom } from "../../../host/simulation/machine/random.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { type Level, NEVER, type Request } from "./ledger.ts";
import type { Output, Rig } from "./rig.ts";
import { pick } from "./settings.ts";

/** Sets the output once, since the gateway follows it only from then on, and then draws deeds. */
export async function compete(rig: Rig, output: Output, random: SeededRandom, endMs: number): Promise<void> {
  const { writers, sensed, isBoard } = output;
  const drawValue = (): Level => (output.name === "dial" ? random.below(4) : random.chance(0.5));
  const request = (kind: Request["kind"]) => () =>
    ask(rig, output, kind, drawValue(), 20 + random.below(400));
  const changeTemperature = (): void =>
    rig.changeRoom(
      output,
      pick(
        random,
        [18, 18, 20, 22, 22].filter((value) => value !== sensed.temperature),
      ),
    );
  const changeLeak = (): void => rig.changeFloor(output);
  const run = (): void => startRun(rig, output, pick(random, ["run-a", "run-b"]));
  const byHand = (): Promise<void> => press(rig, output);
  const requests = [
    "set",
    "set",
    "enforce",
    "head office",
    "override",
    "release",
    isBoard ? "set" : "command",
  ] as const;
  const deeds = [
    request("set"),
    // Each seed leaves some writers out, so that the others meet more often.
    ...[...requests.map(request), byHand, byHand, byHand].filter(() => random.chance(0.6)),
    ...(writers.heating === "none"
      ? []
      : [changeTemperature, changeTemperature, changeTemperature, changeTemperature]),
    ...(writers.hasRuns ? [run, run, run, run] : []),
    ...(writers.hasInterlock ? [changeLeak] : []),
  ];
  await ask(rig, output, "set", drawValue(), 0);
  await rig.sleep(20_000);
  while (rig.nowMs < endMs) {
    await (sensed.wet && random.chance(0.3) ? changeLeak : pick(random, deeds))();
    await rig.sleep(300 + random.below(pick(random, [10_000, 120_000, 500_000])));
  }
}

async function ask(
  rig: Rig,
  output: Output,
  kind: Request["kind"],
  value: Level,
  forSeconds: number,
): Promise<void> {
  if (!rig.site.nodes.some(({ isRunning }) => isRunning)) return;
  const values = { [output.state]: value };
  const requests = {
    set: ["shadow/set", { desired: values }],
    enforce: ["shadow/set", { desired: values, enforce: true }],
    "head office": ["shadow/set", { desired: values, yieldToAutomations: true }],
    command: ["command", { name: "set", args: values }],
    override: ["output/override", { values, forSeconds }],
    release: ["output/release", { states: [output.state] }],
  } as const;
  const [verb, input] = requests[kind];
  const entry = rig.record<Request>(output, {
    kind,
    value,
    ...(kind === "override" && { forMs: forSeconds * 1000 }),
    outcome: "unanswered",
    answeredMs: NEVER,
  });
  try {
    await rig.site.request<unknown>(verb, { device: output.id, ...input });
    entry.outcome = "done";
  } catch (error) {
    if (!(error instanceof TardigradeError)) throw error;
    entry.outcome = error.code;
  }
  entry.answeredMs = rig.nowMs;
}

/** A trigger during a run would only raise an alert, which could excuse a fault. */
function startRun(rig: Rig, output: Output, role: string): void {
  const isRunning = output.entries.some(
    (entry) =>
      entry.kind === "run" && entry.automation === role && entry.atMs + entry.forMs + 20_000 > rig.nowMs,
  );
  const automation = output.automations.find((one) => one.role === role);
  if (automation === undefined || isRunning || rig.isInMaintenance || !rig.sensors.isConnected) return;
  rig.record(output, {
    kind: "run",
    automation: role,
    forMs: automation.waitSeconds * 1000,
    isAlways: automation.always,
  });
  rig.sensors.publish(`s/${output.name}`, { start: role });
}

async function press(rig: Rig, output: Output): Promise<void> {
  const { hardware, device, isBoard } = output;
  if (device.unpowered.find(rig.nowMs - 2000, rig.nowMs)) return;
  await hardware.press();
  const seen = hardware.read();
  const next = typeof seen === "number" ? (seen + 1) % 4 : !seen;
  rig.record(output, { kind: "press", value: isBoard ? next : seen });
}
