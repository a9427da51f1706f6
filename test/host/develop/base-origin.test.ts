// @module-tag hunt
// @module-tag own-process
// @module-tag release
/** A base says which ESP-IDF has built it, and no command takes an older one in silence. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { buildFirmware, type FirmwareOptions, saveBase } from "../../../host/develop/vendor/firmware.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";
import { writeIdfStandIn } from "../../support/component/idf-stand-in.ts";
import { APP } from "../../support/updates/releases.ts";

const BOARD = wifiBoard("esp32-c3") as WifiBoard;
const folder = scratchFolder();
const { prints, fails } = dialogue();
afterEach(() => void vi.unstubAllEnvs());

function activate(version: string, firmware: string): void {
  writeIdfStandIn(folder, version, firmware);
  vi.stubEnv("PATH", folder);
}

async function madeBy(options: FirmwareOptions = {}): Promise<string> {
  const { sdk, bytes } = await buildFirmware(APP, BOARD, options);
  return `${sdk} ${Buffer.from(bytes).toString("latin1", 0, 3)}`;
}

test("a base is built again for another ESP-IDF, for a release, and whenever the user asks", async () => {
  vi.stubEnv("IDF_PATH", "");
  // The test leaves a base of a stand-in in its cache.
  vi.stubEnv("TARDIGRADE_CACHE", join(folder, "cache"));
  activate("5.5.3", "one");
  const { path } = await saveBase(join(folder, "first"), BOARD);
  activate("5.5.3", "two");
  expect(await madeBy()).toBe("ESP-IDF v5.5.3 one");
  expect(readFileSync((await saveBase(join(folder, "second"), BOARD)).path).includes("two")).toBe(true);
  activate("5.5.5", "new");
  expect(await madeBy()).toBe("ESP-IDF v5.5.5 new");

  activate("5.5.5", "mended in place");
  await prints(`key new ${folder}/release.key`, "release.pub");
  const release = `release ${APP} --board esp32-c3 --key ${folder}/release.key --out ${folder}/a.wasm`;
  await prints(`${release} --firmware`, /comes from the base \S+, built with ESP-IDF v5\.5\.5\./);
  await fails(`${release} --base ${path}`, "--base needs --firmware");
  vi.stubEnv("PATH", "");
  expect(await madeBy()).toBe("ESP-IDF v5.5.5 men");
  // A base that is named takes the place of the latest one.
  expect([await madeBy({ base: path }), await madeBy()]).toEqual([
    "ESP-IDF v5.5.3 one",
    "ESP-IDF v5.5.3 one",
  ]);
});
