/** What a rollout and a release leave in the store once they are removed. */
import { expect, test } from "vitest";
import { folderStore } from "../../../../../host/exports/transactions.ts";
import type { Report, Rollout } from "../../../../../host/gateway/services/rollouts/records.ts";
import { RolloutStore } from "../../../../../host/gateway/services/rollouts/rollout-store.ts";
import type { KeptRelease } from "../../../../../host/model/service/rollouts.ts";
import { scratchFolder } from "../../../../support/command-line.ts";

const folder = scratchFolder();

test("all their parts go, and those of one whose name begins alike stay", async () => {
  await using store = await folderStore(folder);
  const rollouts = new RolloutStore(store);
  const add = async (id: number): Promise<Rollout> => {
    const rollout = { id, plan: `p${id}` } as Rollout;
    await rollouts.putPlan(rollout.plan, ["pump"]);
    await rollouts.swapReport(rollout, "pump", { was: undefined, is: {} as Report });
    await rollouts.putRelease({ id: `r${id}` } as KeptRelease, new Uint8Array(40_000));
    return rollout;
  };
  const keys = async () => (await store.range({ from: "a", to: "z", limit: 100 })).map(([key]) => key);
  await add(10);
  const before = await keys();
  const rollout = await add(1);
  const notes = await rollouts.putNotes("p1", { leftOut: [], revisions: [["pump", "b"]] });
  await rollouts.changeList(async () => [{ ...rollout, ...notes }]);
  await rollouts.changeList(async () => []);
  await rollouts.removeRelease("r1");
  expect(before).toHaveLength(5);
  await expect.poll(async () => (await keys()).filter((key) => key !== "rollouts/list")).toEqual(before);
});
