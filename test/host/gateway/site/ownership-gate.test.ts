import { expect, test } from "vitest";
import { OwnershipGate, type OwnershipParts } from "../../../../host/gateway/data/storing/ownership-gate.ts";
import { ShareTable } from "../../../support/gateway/share-table.ts";

test("each gateway of a site knows at whose port a device hangs; one alone has nobody to tell", () => {
  const table = new ShareTable();
  const [attic, barn, alone] = [new OwnershipGate(), new OwnershipGate(), new OwnershipGate()];
  for (const gate of [attic, alone]) gate.keepLocal("uno");
  const parts = {} as OwnershipParts;
  attic.open(table.shareOf("attic"), parts);
  barn.open(table.shareOf("barn"), parts);
  alone.open(undefined, parts);
  expect([attic, barn, alone].map((gate) => gate.hangsAt("uno"))).toEqual(["attic", "attic", undefined]);
  expect([attic, barn].map((gate) => gate.hangsAt("plug"))).toEqual([undefined, undefined]);
});
