/** A real gateway whose devices send one message of every common kind. */
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { until } from "../support/until.ts";
import { SITE, startUplinkSite, type UplinkSite } from "../support/uplink/site.ts";

/** Starts the site. Its board `gate` stays connected, and the sensor `s-d0` has an open alert. */
export async function startSampleSite(forward: object): Promise<UplinkSite> {
  const rules = [{ name: "too-high", metric: "n", above: 100, forSeconds: 0 }];
  const site = await startUplinkSite(forward, { alerts: { rules, waitSeconds: 0 }, homeAssistant: {} });
  const commands = { open: () => ({ code: 0 }) };
  const { model, close } = await connectDevice({ port: site.port, site: SITE, id: "gate", commands });
  await until("the board is welcomed", () => model.open);
  model.telemetry([21.5]);
  model.event("opened", 1);
  model.log("ready");
  model.error(1);
  await site.publish("s/d0", { n: 101, door: "open" });
  await site.publish(`tardi/${SITE}/gate/set`, { speed: 3 });
  await until("the board's messages are stored", () => model.held === 0);
  await until("the alert is raised", () => site.gateway.alerts().length > 0);
  // An edit makes the uplink send the device's status again, now with its values.
  await site.gateway.note("s-d0", { place: "hall" });
  await site.gateway.note("gate", { label: "Main gate", place: "yard", tags: ["gates"] });
  return { ...site, [Symbol.asyncDispose]: () => close().then(site[Symbol.asyncDispose]) };
}
