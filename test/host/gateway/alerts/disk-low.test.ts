/** Somebody is told about a short disk before its reserve costs any history, and about unsafe storage. */
import { expect, test } from "vitest";
import { reserveOf } from "../../../../host/store/disk-space.ts";
import { alertRig, MINUTE } from "../../../support/gateway/alert-rig.ts";

test.each([1e9, 8e9, 64e9])(
  "a disk of %d bytes raises DISK_LOW well above its reserve",
  async (diskBytes) => {
    const figures = { diskBytes, diskFreeBytes: diskBytes / 2 };
    const { phone, pass } = await alertRig({}, { machine: () => figures });
    await pass(3 * MINUTE);
    expect(phone.got).toEqual([]);
    figures.diskFreeBytes = 1.3 * reserveOf({ totalBytes: diskBytes }, []);
    await pass(3 * MINUTE);
    expect(phone.got.map(({ alert }) => alert.code)).toEqual(["DISK_LOW"]);
  },
);

test("a data folder that goes with its container raises an alert after a first try", async () => {
  const { phone, pass } = await alertRig({}, { machine: () => ({ unsafeStorage: "temporary storage" }) });
  await pass(4 * MINUTE);
  expect(phone.got).toEqual([]);
  await pass(3 * MINUTE);
  expect(phone.got.map(({ alert }) => alert.code)).toEqual(["STORAGE_UNSAFE"]);
});
