/** A site with one automation, a sensor that triggers it, and a pump that counts its doses. */
import type { Automation, Step } from "../../../host/model/service/automations.ts";
import { AutomatedSite, report } from "./site.ts";

export const DOSE: Step = { device: "pump", command: "dose" };
export const ON: Step = { device: "pump", set: { on: true } };
export const OFF: Step = { device: "pump", set: { on: false }, always: true };
export const WATER = [ON, { waitSeconds: 2400 }, OFF];

export async function rig(given: Partial<Automation>, nodes = 1) {
  const trigger = (given.event ?? given.at ?? given.everyMinutes) ? {} : { when: "wet" };
  const automation = {
    name: "a",
    ...(!given.tag && { device: "sensor" }),
    ...trigger,
    steps: [DOSE],
    ...given,
  };
  const site = new AutomatedSite(
    { automations: [automation], "alerts.ignore": [{ code: "HAZARD_UNWATCHED" }] },
    nodes,
  );
  const seen = { doses: 0, onDose: (): void => undefined };
  const dose = () => {
    seen.doses += 1;
    seen.onDose();
    return { code: 0 };
  };
  const sensor = site.board("sensor", { metrics: [{ name: "level", unit: "" }] });
  const pump = site.board("pump", { commands: { dose } });
  await site.open();
  const wet = async (...values: boolean[]): Promise<void> => {
    for (const value of values) {
      report(sensor, { wet: value });
      await site.pass(1);
    }
  };
  report(pump, { on: false });
  await wet(false);
  const runs = async () => (await site.request("automation/runs", { name: "a" })).runs;
  const problems = () =>
    site.notifications
      .flatMap(({ alert }) => (alert.code === "AUTOMATION_FAILED" ? alert.message : []))
      .join();
  return { site, automation, sensor, pump, seen, wet, runs, problems };
}
