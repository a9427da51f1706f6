/** Where saved dashboards are kept, on a single gateway and in a site. */

import { expect, test } from "vitest";
import type { Store } from "../../../../host/cluster/records/store.ts";
import { SmallRecords } from "../../../../host/gateway/feature-api/small-records.ts";
import { Dashboards } from "../../../../host/gateway/services/dashboards/dashboards.ts";
import type { Card } from "../../../../host/model/dashboards/schemas.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

const barn = { id: "barn", title: "Barn", tiles: [], version: 0 };

function siteStore(): Store & { isDown: boolean } {
  const values = new Map<string, string | undefined>();
  return {
    isDown: false,
    async get(key) {
      if (this.isDown) throw new Error("There is no majority.");
      return values.get(key);
    },
    range: async () => [],
    swap: async (key, expected, value) => values.get(key) === expected && Boolean(values.set(key, value)),
  };
}

function open(parts: ConstructorParameters<typeof SmallRecords>[1], store: Store | undefined) {
  const record = new SmallRecords("dashboards", parts, store);
  return Object.assign(new Dashboards(record), { close: () => record.close() });
}

test("of two edits of one version, the second is refused; edits of different dashboards both count", async () => {
  const world = new GatewayWorld();
  const dashboards = open(world, undefined);
  const edits = [barn, { ...barn, title: "Other" }, { ...barn, id: "shed" }];
  const results = await world.settle(Promise.allSettled(edits.map((one) => dashboards.save(one))));
  expect(results).toMatchObject([
    { value: { version: 1 } },
    { reason: { code: "REQUEST_INVALID" } },
    { value: {} },
  ]);
  await world.settle(dashboards.remove("shed"));
  await expect(world.settle(dashboards.remove("shed"))).rejects.toMatchObject({ code: "NOT_FOUND" });
  expect(await world.settle(dashboards.list())).toEqual([{ ...barn, version: 1 }]);
});

test("dashboards follow a gateway into a site, can be read without a majority, and stay removed", async () => {
  const [one, other, store] = [new GatewayWorld(), new GatewayWorld(), siteStore()];
  const alone = open(one, undefined);
  const saved = await one.settle(alone.save(barn).finally(() => alone.close()));
  const [first, second] = [open(one, store), open(other, store)];
  expect([await one.settle(first.list()), await other.settle(second.list())]).toEqual([[saved], [saved]]);
  store.isDown = true;
  expect(await other.settle(second.list())).toEqual([saved]);
  await expect(other.settle(second.save(saved))).rejects.toThrow("no majority");
  store.isDown = false;
  await other.settle(second.remove("barn"));
  expect(await one.settle(first.list())).toEqual([]);
});

const line = { kind: "chart", name: "t" } as const;
const section = (card: Card) => ({ title: "Tanks", cards: [card] });

test.each([
  ["cards[0] needs either a tag or a device", [section({})]],
  ["cards[0] needs either a tag or a device", [section({ tag: "a", device: "a" })]],
  ["at most 8 items of the kind chart", [section({ tag: "a", items: Array(9).fill(line) })]],
  ["items[0] can have only one of", [section({ tag: "a", items: [{ ...line, inside: "a", device: "a" }] })]],
  ["items[0] needs a max", [section({ tag: "a", items: [{ ...line, min: 1 }] })]],
  ["items[0] can have args only", [section({ tag: "a", items: [{ ...line, args: {} }] })]],
  ["sections[1] needs another title", [section({ tag: "a" }), section({ tag: "b" })]],
])("a wrong dashboard is refused with: %s", async (message, sections) => {
  const world = new GatewayWorld();
  await expect(world.settle(open(world, undefined).save({ ...barn, sections }))).rejects.toThrow(message);
});

test("a dashboard of sections is stored with an empty list of tiles", async () => {
  const world = new GatewayWorld();
  const { tiles, ...edit } = { ...barn, sections: [section({ tag: "a" })] };
  expect(await world.settle(open(world, undefined).save(edit))).toEqual({ ...edit, tiles, version: 1 });
});
