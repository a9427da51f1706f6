import type { AlertSettings } from "../../../../host/model/alerts/settings.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";

export const WARM = { name: "warm", metric: "air", above: -15, forSeconds: 1200 };
const MODEL = { metrics: [{ name: "air", unit: "Cel" }] };
export const PAST = "resolved air of chest was above -15 °C for 30 min, and reached -5 °C (warm)";

export async function freezer(more: Partial<AlertSettings> = {}) {
  const [settings, devices] = [{ rules: [WARM], ...more }, new ModelledDevices()];
  const rig = await alertRig(settings, { sources: [devices], timeZone: "UTC" });
  const stay = async (minutes: number, celsius: number, ids = ["chest"]): Promise<void> => {
    for (let minute = 0; minute < minutes; minute += 1) {
      for (const id of ids) devices.port(id, MODEL).reading("air", celsius);
      await rig.pass(MINUTE);
    }
  };
  /** Delivers a breach of half an hour that began three hours ago. */
  const deliverLate = (id = "chest"): void => {
    const port = devices.port(id, MODEL);
    for (const [at, celsius] of [-9, -5, -7, -20].entries())
      port.reading("air", celsius, rig.world.clock.wallMs() - 3 * HOUR + at * 10 * MINUTE, true);
  };
  await stay(1, -20);
  return { ...rig, settings, devices, stay, deliverLate };
}
