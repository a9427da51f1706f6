/** A weak radio signal as the likely cause of a device's silence. */

import type { Finding } from "../../../model/alerts/records.ts";
import { quantity } from "../../../model/wording/amounts.ts";
import { WEAK_SIGNAL_DBM } from "../../data/state/device-resources.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";

/** A board reports its signal among its resources, and a third-party device as a reading. */
export function weakSignalOf({
  values,
  resources,
}: DeviceRow): Pick<Finding, "cause" | "advice"> | undefined {
  const readings = Object.values(values).flatMap(({ unit, value }) => (unit === "dBm" ? value : []));
  const weakDbm = [resources?.signalDbm ?? readings].flat().find((dbm) => dbm <= WEAK_SIGNAL_DBM);
  if (weakDbm === undefined) return undefined;
  return {
    cause: `The device's signal was weak: ${quantity(weakDbm, "dBm")}.`,
    advice: "Move the device or the access point.",
  };
}
