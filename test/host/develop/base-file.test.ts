/** The file of an ESP32's base, and what `tardi flash` writes from it. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { writeMissingFiles } from "../../../host/develop/missing-files.ts";
import { decodeBase, encodeBase, flashPartsOf } from "../../../host/develop/vendor/base-file.ts";
import { hasOwnProject } from "../../../host/develop/vendor/bases.ts";
import { vendorFiles } from "../../../host/develop/vendor/project-files.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { PARTITIONS, partitionTable } from "../../support/component/partition-table.ts";

const [C3, C6] = [wifiBoard("esp32-c3"), wifiBoard("esp32-c6")] as [WifiBoard, WifiBoard];
const ID = "0.6.0-12345678";
const parts = {
  sdk: "ESP-IDF v5.5.3-7-g1a2b3c4-dirty",
  bootLoader: Buffer.from("loader"),
  table: partitionTable(),
  firmware: Buffer.from("firmware"),
};
const FILE = encodeBase(C3, ID, parts);
const folder = scratchFolder();

test("flashing writes the loader, the table and the first firmware, selects that, and leaves all data alone", () => {
  const base = decodeBase(FILE, C3, ID, "a.base");
  expect([base.sdk, base.firmware, base.bytesMax]).toEqual([parts.sdk, parts.firmware, 0x19_0000]);
  const written = flashPartsOf(base, Buffer.alloc(base.bytesMax, 1));
  const touched = PARTITIONS.filter((one) =>
    written.some(
      ({ address, bytes }) => address < one.address + one.bytes && one.address < address + bytes.length,
    ),
  );
  expect(touched.map(({ label }) => label)).toEqual(["ota_0", "otadata", "ota_1"]);
  expect([parts.bootLoader, parts.table].map((part) => written[0]?.bytes.indexOf(part))).toEqual([0, 0x8000]);
  expect(new Set(written.slice(2).flatMap(({ bytes }) => [...bytes]))).toEqual(new Set([0xff]));
});

test.each([
  [
    "another version",
    FILE,
    C3,
    "0.7.0-12345678",
    /base of Tardigrade 0\.6\.0-12345678, but this is 0\.7\.0.*tardi build base/,
  ],
  ["another board", FILE, C6, ID, /for the board esp32-c3, not esp32-c6/],
  ["a file that is cut off", FILE.subarray(0, -1), C3, ID, /damaged or incomplete/],
  ["another kind of file", parts.firmware, C3, ID, /is not a base/],
])("a base is refused for %s", (_title, file, board, id, message) => {
  expect(() => decodeBase(file, board, id, "a.base")).toThrow(message);
});

test("a project counts as the user's own once it is changed or configured", () => {
  const [changed, configured] = [join(folder, "changed"), join(folder, "configured")];
  for (const one of [changed, configured]) {
    mkdirSync(one);
    expect(hasOwnProject(one, C3)).toBe(false);
    writeMissingFiles(one, vendorFiles(C3));
    expect(hasOwnProject(one, C3)).toBe(false);
  }
  writeFileSync(join(changed, "firmware/esp32-c3/main/main.c"), "void app_main(void) {}");
  writeFileSync(join(configured, "firmware/esp32-c3/sdkconfig"), "");
  expect([hasOwnProject(changed, C3), hasOwnProject(configured, C3), hasOwnProject(changed, C6)]).toEqual([
    true,
    true,
    false,
  ]);
});
