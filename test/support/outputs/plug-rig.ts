/** A site with a plug, and with a board that senses heat and water. */
import type { Overrides } from "../../../host/config/overrides.ts";
import type { Step } from "../../../host/model/service/automations.ts";
import { AutomatedSite, report } from "../automations/site.ts";

export const PLUG = "tasmota-plug";
export const ON: Step = { device: PLUG, set: { power: true } };
export const OFF: Step = { device: PLUG, set: { power: false } };
const POWER = { device: PLUG, state: "power" };
export const LEAK = { ...POWER, name: "leak", while: 'device("room").wet' };
export const HEATING = {
  ...POWER,
  name: "heating",
  while: 'device("room").heat < 19',
  until: 'device("room").heat > 21',
};
export const whenWet = (...steps: Step[]) => ({
  automations: [{ name: "a", device: "room", when: "wet", steps }],
});

export async function rig(settings: Overrides = {}, nodes = 1) {
  // The state `wet` has no class, so that only the outputs raise alerts.
  const site = new AutomatedSite({ "alerts.ignore": [{ code: "HAZARD_UNWATCHED" }], ...settings }, nodes);
  const room = site.board("room", { metrics: [{ name: "heat", unit: "" }] });
  room.reported.wet = false;
  const plug = site.addTasmotaPlug("plug", { reportsUptime: true, startsOn: false });
  await site.open();
  return {
    site,
    plug,
    wet: (wet: boolean, seconds = 1) => {
      report(room, { wet });
      return site.pass(seconds);
    },
    heat: async (value: number, seconds = 1) => {
      room.telemetry([value]);
      await site.pass(seconds);
      return plug.isOn;
    },
    set: (power: boolean, options = {}) =>
      site.settle(site.request("shadow/set", { device: PLUG, desired: { power }, ...options })),
    override: (power: boolean, forSeconds: number) =>
      site.settle(site.request("output/override", { device: PLUG, values: { power }, forSeconds })),
    why: () => site.gateway.outputs(PLUG)[0],
    alerts: () => site.openAlerts().filter((one) => one.startsWith("OUTPUT")),
    run: async () => (await site.request("automation/runs", { name: "a" })).runs[0],
  };
}
