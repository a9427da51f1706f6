/** What `tardi shadow` says of a conflict, and of a value that was just set. */
import { expect, test, vi } from "vitest";
import { printShadow } from "../../../host/cli/site/site-commands.ts";

test("a conflict names each side, and the way out", () => {
  using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const desired = { fan: false };
  const conflicts = [{ key: "fan", writes: [{ gateway: "barn", value: false }, { gateway: "attic" }] }];
  printShadow(
    { device: "one", desired, reported: desired, delta: {}, version: 2, reportedVersion: 2, conflicts },
    {},
  );
  expect(write.mock.calls.join("")).toContain(
    "fan: false at barn is in effect, not removed at attic. Set the value again",
  );
});

test("a value that an update has left behind is not shown as a fault", () => {
  using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  printShadow(
    { device: "one", desired: { fan: 3 }, reported: {}, delta: {}, version: 2, reportedVersion: 2 },
    {},
  );
  expect(write.mock.calls.join("")).toMatch(/fan.*kept for a rollback/);
});

test("a value that was just set is not shown as a fault", () => {
  using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const desired = { fan: true, lamp: true };
  printShadow({ device: "one", desired, reported: {}, delta: desired, version: 2, reportedVersion: 1 }, {}, [
    "fan",
  ]);
  expect(write.mock.calls.join("")).toMatch(/fan.*not confirmed yet\nlamp.*differs/);
});
