/** A change at a board that replaces another is stored at once, also while the board's app is on trial. */
import { expect, test } from "vitest";
import { isChangeKept } from "../../../../host/gateway/control/replacements/inheritance.ts";
import { replacements } from "../../../../host/gateway/control/replacements/replacements.ts";
import type { Applied } from "../../../../host/gateway/data/state/apply-message.ts";
import { type DeviceRow, newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import type { Replacement } from "../../../../host/model/app-data/stored.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { fake } from "../../../support/small-fakes.ts";

test("the stored list has the change, until the board is back at its original", async () => {
  const values = ["start", "stop"].map((name) => ({ name, kind: "setting", value: 500 }) as const);
  const stored: { replacement: Replacement } = {
    replacement: { life: 7, revision: 1, atMs: 0, values, lacksTotals: false },
  };
  const row = fake<DeviceRow>({
    ...newRow("pit"),
    life: 7,
    takesUpdates: true,
    firmware: { isOnTrial: true },
    appData: stored,
  });
  const store = {
    get: () => stored.replacement,
    write: (_: string, part: object) => Object.assign(stored, part),
  };
  const services: Record<string, object> = { appData: { store }, outputs: { book: { write: () => 0 } } };
  const feature = await replacements(
    fake<GatewayHost>({
      clock: new SimulatedClock(),
      log: { end: 0 },
      ownership: { serves: () => true },
      session: () => ({ life: 7 }),
      serviceOf: (name: string) => services[name],
    }),
  );
  const keptAfter = (stop: number): boolean[] => {
    const entries = { start: 120, stop };
    row.reported = { ...row.reported, entries };
    feature.applied?.([fake<Applied>({ type: "reported", offset: 1, row, entries })]);
    return stored.replacement.values.map((one) => isChangeKept(one, row));
  };
  feature.greeted?.("pit");
  expect([40, 70, 40].map(keptAfter)).toEqual([
    [false, false],
    [false, true],
    [false, false],
  ]);
});
