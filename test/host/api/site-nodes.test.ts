import { expect, test } from "vitest";
import { seldom } from "../../../host/api/shared-answer.ts";
import type { SiteNodes } from "../../../host/cluster/members/site-nodes.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { apiRig } from "../../support/gateway/api-rig.ts";
import { siteNodes } from "../../support/site/some-nodes.ts";

const path = "/api/site/boxes";

test("a gateway alone has none", async () => {
  await using rig = await apiRig();
  const { status, json } = await rig.ask(path);
  expect([status, json]).toEqual([200, { site: "home", leader: null, boxes: [] }]);
});

test("each is shown as it says itself, and without a status where it says nothing", async () => {
  const nodes = siteNodes({ silent: ["barn"], more: { cellar: { oneCopySinceMs: 1_767_225_600_000 } } });
  await using rig = await apiRig({ siteNodes: async () => nodes });
  const { status, json } = await rig.ask(path);
  expect([status, json]).toEqual([200, nodes]);
});

test("however many ask, the nodes are asked one time after the other, and every 2 s at most", async () => {
  const clock = new SimulatedClock();
  const answers: PromiseWithResolvers<string>[] = [];
  const ask = seldom(
    () => {
      const answer = Promise.withResolvers<string>();
      answers.push(answer);
      return answer.promise;
    },
    { clock, everyMs: 2_000 },
  );
  const first = [ask(), ask()];
  clock.advanceSync(5_000);
  // The first asking takes long: none goes beside it.
  first.push(ask());
  answers[0]?.resolve("first");
  expect(await Promise.all(first)).toEqual(["first", "first", "first"]);
  const second = ask();
  answers[1]?.resolve("second");
  expect(await second).toBe("second");
  clock.advanceSync(1_999);
  expect(await ask()).toBe("second");
  clock.advanceSync(1);
  const third = ask();
  answers[2]?.reject(new Error("no"));
  await expect(third).rejects.toThrow("no");
  await expect(ask()).rejects.toThrow("no");
  clock.advanceSync(2_000);
  ask();
  expect(answers).toHaveLength(4);
});

test("all pages share an asking", async () => {
  let count = 0;
  const asking = async (): Promise<SiteNodes> => {
    count += 1;
    return siteNodes();
  };
  await using rig = await apiRig({ siteNodes: asking });
  await Promise.all([rig.ask(path), rig.ask(path), rig.ask(path)]);
  expect(count).toBe(1);
});

test("who asks must be a viewer at least", async () => {
  await using rig = await apiRig({ token: "a-token-of-some-length" });
  expect((await rig.ask(path)).status).toBe(401);
});
