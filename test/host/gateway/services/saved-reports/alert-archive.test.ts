/** The alerts that the list has forgotten stay in the archive, which knows when it has missed some. */
import { expect, test } from "vitest";
import { RESOLVED_MAX } from "../../../../../host/gateway/alerts/alert-manager.ts";
import { AlertArchive } from "../../../../../host/gateway/services/saved-reports/alert-archive.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";

test("alerts outlast the list and a restart, and a list that has moved on too far is noted", async () => {
  const random = seededRandom(1);
  const disk = new SimulatedDisk({ random });
  let endedCount = 0;
  const alerts = () =>
    Array.from({ length: Math.min(endedCount, RESOLVED_MAX) }, (_, back) => endedCount - back).map(
      (ms) =>
        ({ id: "a", code: "X", severity: "error", message: "Bad.", raisedMs: ms, clearedMs: ms }) as const,
    );
  const after = async (count: number, isKept = true) => {
    const archive = new AlertArchive({
      disk,
      random,
      clock: new SimulatedClock(),
      queries: { alertFor: (alert) => alert, alerts },
    });
    endedCount = count;
    if (isKept) await archive.keep();
    const found = await archive.read();
    await archive.close();
    return [found.alerts.length, found.lacksUntilMs];
  };
  expect(await after(250, false)).toEqual([200, 51]);
  expect(await after(150)).toEqual([150, 0]);
  expect(await after(300)).toEqual([300, 0]);
  expect(await after(600)).toEqual([500, 401]);
  expect(await after(610)).toEqual([510, 401]);
});
