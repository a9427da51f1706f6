/** How edits of the file's devices and dashboards meet those that people make on the gateway. */
import { expect, test, vi } from "vitest";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { Declarations } from "../../../../host/gateway/services/declared/config.ts";
import { openDeclared } from "../../../../host/gateway/services/declared/declared.ts";
import { someOf } from "../../../../host/gateway/services/declared/items.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { settle } from "../../../support/manual-clock.ts";
import { quietLogger } from "../../../support/quiet.ts";
import { FakeClock, fake, fakeMonitor, opened, range } from "../../../support/small-fakes.ts";

function open() {
  const [random, monitor, row, ownership] = [
    seededRandom(1),
    fakeMonitor(),
    newRow("pot"),
    { isCaughtUp: true },
  ];
  const saved = new Map<string, { id: string; title: string }>();
  const dashboards = {
    list: async () => [...saved.values()],
    save: async (one: { id: string; title: string }) => saved.set(one.id, one),
    remove: async (id: string) => saved.delete(id),
  };
  const note = vi.fn(async (_: string, change: object) => Object.assign(row, change));
  let settings: Declarations = {};
  const feature = opened(
    openDeclared(
      () => settings,
      undefined,
    )(
      fake({
        disk: new SimulatedDisk({ random }),
        clock: new FakeClock(),
        random,
        monitor,
        logger: quietLogger,
        ownership,
        projection: { rows: new Map([["pot", row]]) },
        queries: { note: note as never },
        serviceOf: (() => dashboards) as never,
      }),
    ),
  );
  const declare = async (given: Declarations) => {
    settings = given;
    return (await feature.service.differences()).map(({ key, changed }) => `${key} ${changed}`).join();
  };
  const place = (value: string | undefined) =>
    declare({ devices: [{ id: "pot", ...(value && { place: value }) }] });
  const title = (value: string | undefined) =>
    declare(value ? { dashboards: [{ id: "main", title: value }] } : {});
  return { feature, monitor, row, ownership, saved, note, declare, place, title };
}

test("the side that has changed a device's field wins, and if both have, an alert says so", async () => {
  const { place, row, monitor, feature } = open();
  expect([await place(" hall "), row.place, await place("attic"), row.place]).toEqual([
    "",
    " hall ",
    "",
    "attic",
  ]);
  row.place = "shed";
  expect([await place("attic"), monitor.raise.mock.calls]).toEqual(['devices "pot" place gateway', []]);
  expect([await place("roof"), row.place, monitor.raise.mock.calls]).toMatchObject([
    'devices "pot" place both',
    "shed",
    [["declared", { code: "CONFIG_CONFLICT" }]],
  ]);
  monitor.clear.mockClear();
  expect([
    await place("shed"),
    [...monitor.clear.mock.calls],
    await place(undefined),
    row.place,
    await place("hall"),
    row.place,
  ]).toEqual(["", [["declared"]], "", "", "", "hall"]);
  await feature.close?.();
});

test("a field that somebody has removed on the gateway does not come back from a file that is new", async () => {
  const { place, row, feature } = open();
  row.place = "";
  expect([await place("hall"), row.place]).toEqual(['devices "pot" place both', ""]);
  await feature.close?.();
});

test("an edit waits while the node catches up or the write fails, and a tick tries again", async () => {
  const { place, row, ownership, note, monitor, feature } = open();
  ownership.isCaughtUp = false;
  expect(await place("hall")).toBe('devices "pot" place file');
  ownership.isCaughtUp = true;
  note.mockRejectedValueOnce(new Error("Full."));
  expect([await place("hall"), monitor.report.mock.calls.length]).toEqual(['devices "pot" place file', 1]);
  feature.tick?.();
  await settle();
  expect(row.place).toBe("hall");
  await feature.close?.();
});

test("a dashboard follows the file, but one that was removed on the gateway stays away", async () => {
  const { title, saved, feature } = open();
  const after = async (value: string | undefined) => `${await title(value)}|${saved.get("main")?.title}`;
  expect([await after("A"), await after("B"), await after(undefined), await after("C")]).toEqual([
    "|A",
    "|B",
    "|undefined",
    "|C",
  ]);
  saved.clear();
  expect([await after("C"), await after("D")]).toEqual([
    'dashboards "main" gateway|undefined',
    'dashboards "main" both|undefined',
  ]);
  await feature.close?.();
});

test("twenty keys are named", () => {
  expect([20, 22].map((count) => someOf(range(count).map(String)).slice(-13))).toEqual([
    "6, 17, 18, 19",
    "19 and 2 more",
  ]);
});
