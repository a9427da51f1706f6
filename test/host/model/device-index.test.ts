import { expect, test } from "vitest";
import { DeviceIndex } from "../../../host/model/device-index.ts";
import { visibleIds, visibleTo } from "../../../host/model/visible.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";

test("a search finds what a look at every device finds, while devices come and their tags change", () => {
  const random = seededRandom(1);
  const someTags = (): string[] => ["a", "b", "c"].filter(() => random.below(3) === 0);
  const index = new DeviceIndex<{ tags?: string[] }>();
  for (let step = 0; step < 300; step += 1) {
    const id = `d${random.below(30)}`;
    const known = index.get(id);
    if (known === undefined) index.set(id, step % 2 === 0 ? {} : { tags: someTags() });
    else {
      index.mayChange(id);
      known.tags = someTags();
    }
    const [all, tags] = [[...index.keys()].sort(), someTags()];
    expect(index.ids()).toEqual(all);
    expect(index.ids(tags)).toEqual(
      all.filter((one) => index.get(one)?.tags?.some((tag) => tags.includes(tag))),
    );
  }
});

test("a customer gets no device that has lost their tag, even if the index was not told", () => {
  const tank = { tags: ["ann"] };
  const index = new DeviceIndex<typeof tank>().set("tank", tank);
  expect(visibleIds(index, visibleTo(["ann"], index))).toEqual(["tank"]);
  tank.tags = ["ben"];
  expect(visibleIds(index, visibleTo(["ann"], index))).toEqual([]);
});
