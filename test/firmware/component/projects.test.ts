// @module-tag hunt
// @module-tag own-process
// @module-tag release
/**
 * The commands for a Wi-Fi board. Shell scripts stand in for the vendors' tools, and note how they are
 * called.
 */
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { checkUf2, RP2040 } from "../../../boards/flashers/uf2-file.ts";
import { runFirmwareCommand } from "../../../host/cli/boards/firmware-commands.ts";
import { flashFirmware } from "../../../host/develop/vendor/firmware.ts";
import { sdkWarningsOf } from "../../../host/develop/vendor/sdk-versions.ts";
import { systemClock } from "../../../host/io/clock.ts";
import type { ByteStream } from "../../../host/io/seams.ts";
import { EspRom } from "../../support/boards/esp-rom.ts";
import { dialogue, outputOf, scratchFolder } from "../../support/command-line.ts";
import { writeIdfStandIn } from "../../support/component/idf-stand-in.ts";
import { KEY } from "../../support/updates/releases.ts";

const folder = scratchFolder();
const APP = join(folder, "lamp/app.ts");
const { prints, fails } = dialogue();
const read = (path: string): string => readFileSync(join(folder, path), "utf8");
afterEach(() => void vi.unstubAllEnvs());

function put(path: string, script = ""): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), `#!/bin/sh\nPATH=/usr/bin:/bin\n${script}\n`, { mode: 0o755 });
}
function useOwnTools(): void {
  vi.stubEnv("PATH", join(folder, "bin"));
  // Another test may have left a base in the shared cache, with which no SDK is needed.
  vi.stubEnv("TARDIGRADE_CACHE", join(folder, "cache"));
  for (const name of ["IDF_PATH", "PICO_SDK_PATH", "PICO_TOOLCHAIN_PATH"]) vi.stubEnv(name, "");
}

test("a new ESP32 project passes its scenario, and is flashed, watched and released through idf.py", async () => {
  useOwnTools();
  await prints(`init ${folder}/lamp --board esp32-c3`, "tardi flash app.ts --board esp32-c3");
  await prints(`test ${folder}/lamp/app.test.yaml`, "A click turns the lamp on");
  await fails(`flash ${APP} --board esp32-c3`, /needs ESP-IDF 5.5.*install.sh esp32c3/s);
  const label = `sed -n 's/.*FIRMWARE_LABEL "\\(.*\\)"/\\1/p' components/tardigrade/src/settings.h`;
  put(
    "bin/idf.py",
    `echo "$@" >> ${folder}/calls; mkdir -p build; printf "x$(${label})" > build/firmware.bin`,
  );
  await fails(`flash ${APP} --board esp32-c3`, "--port");
  put("lamp/firmware/esp32-c3/sdkconfig");

  const stream: Partial<ByteStream> = {
    onData: (listener) => {
      for (const piece of ["\u001b[0;32mrea", "dy\r\n"]) listener(Buffer.from(piece));
      return () => {};
    },
    onClose: () => () => {},
    close: () => {},
  };
  const computer = {
    clock: systemClock(),
    ports: { list: async () => [], open: async () => stream as ByteStream },
  };
  const board = wifiBoard("esp32-c3") as WifiBoard;
  const output = await outputOf(() => runFirmwareCommand(APP, board, { port: "cable", for: 0.01 }, computer));
  expect([output.split("\n").at(-2), read("calls")]).toEqual(["ready", "build\n-p cable flash\n"]);
  const origin = () =>
    /UPDATE_ORIGIN_CRC (\d+)/.exec(read("lamp/firmware/esp32-c3/components/tardigrade/src/settings.h"))?.[1];
  const flashed = async () => {
    const options = { port: "cable", trust: KEY.publicKey, erase: true };
    await flashFirmware(APP, board, options, computer);
    return origin();
  };
  expect(await flashed()).not.toBe(await flashed());
  expect(read("calls")).toMatch(/-p cable erase-flash flash\n$/);
  await prints(`build ${APP} --board esp32-c3`, "built with ESP-IDF of an unknown version");

  await prints(`key new ${folder}/release.key`, "release.pub");
  const release = `release ${APP} --key ${folder}/release.key --out ${folder}/release.wasm`;
  await fails(
    `${release} --firmware ${folder}/lamp/firmware/esp32-c3/build/firmware.bin`,
    "takes no updates",
  );
  // The stand-in's firmware is nearly all padding, which packs well.
  await prints(`${release} --firmware`, /esp32-c3: \d{3} bytes go.*The firmware comes from the project/s);
  put("bin/idf.py", "echo 'main.c:3: error: oops'; exit 2");
  await prints(release, /esp32-c3: \d+ bytes/);
  await fails(`build ${APP} --board esp32-c3`, "main.c:3: error: oops");
  vi.stubEnv("IDF_PATH", join(folder, "idf"));
  put("idf/tools/cmake/version.cmake", "set(IDF_VERSION_MAJOR 6)\nset(IDF_VERSION_MINOR 0)");
  expect(sdkWarningsOf(board)).toEqual([]);
  put("idf/tools/cmake/version.cmake", "set(IDF_VERSION_MAJOR 6)\nset(IDF_VERSION_MINOR 2)");
  await fails(`build ${APP} --board esp32-c3`, /oops\s+You have ESP-IDF 6.2.*only with 5.5 and 6.0/s);
});

test("one person builds a base, and another flashes any app on it without ESP-IDF", async () => {
  useOwnTools();
  vi.stubEnv("TARDIGRADE_CACHE", join(folder, "first cache"));
  mkdirSync(join(folder, "bin"), { recursive: true });
  writeIdfStandIn(join(folder, "bin"), "5.5.3", "base");
  await prints(`build base --board esp32-c6 --out ${folder}/bases`, "nobody needs ESP-IDF");
  const base = join(folder, "bases", readdirSync(join(folder, "bases")).join());
  rmSync(join(folder, "bin/idf.py"));
  vi.stubEnv("TARDIGRADE_CACHE", join(folder, "second cache"));
  await fails(`flash ${APP} --board esp32-c6 --port cable`, "name it with --base FILE");
  await fails(
    `flash ${APP} --board esp32-c3 --port cable --base ${base}`,
    "for the board esp32-c6, not esp32-c3",
  );

  const key = join(folder, "other");
  await prints(`key new ${key}.key`, "other.pub");
  const rom = new EspRom();
  await using server = createServer((socket) =>
    rom.serve({
      write: (bytes) => socket.write(bytes),
      onData: (listener) => socket.on("error", () => {}).on("data", listener),
    }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const port = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await prints(
    `flash ${APP} --board esp32-c6 --port ${port} --base ${base} --trust ${key}.pub`,
    /built with ESP-IDF v5.5.3.*does not answer/s,
  );
  expect([0, 0x1_0000, 0x2_0000].map((at) => rom.flash.toString("latin1", at, at + 4))).toEqual([
    "load",
    "base",
    "TRDF",
  ]);
  const release = `release ${APP} --board esp32-c6 --key ${key}.key --out ${folder}/release.wasm --firmware`;
  await prints(release, /esp32-c6: \d{5,} bytes/);
});

test("the same app gets a project for a Pico W, once each missing tool is installed", async () => {
  useOwnTools();
  const flash = `flash ${APP} --board pico-w --drive ${folder}/drive`;
  await fails(flash, "export PICO_SDK_PATH");
  put("sdk/pico_sdk_init.cmake");
  vi.stubEnv("PICO_SDK_PATH", join(folder, "sdk"));
  await fails(flash, "submodule update");
  for (const library of ["cyw43-driver/src", "lwip/src", "mbedtls/library", "tinyusb/src"])
    put(`sdk/lib/${library}`);
  await fails(flash, "needs cmake and arm-none-eabi-gcc");
  put("bin/arm-none-eabi-gcc");
  put(
    "bin/cmake",
    `mkdir -p build; cp ${process.cwd()}/firmware/prebuilt/pico-extended.bin build/firmware.bin`,
  );
  put("drive/INFO_UF2.TXT", "Board-ID: RPI-RP2");
  await prints(`${flash} --enrol --trust ${folder}/release.pub`, "tardi wifi set DEVICE --board pico-w");
  checkUf2(readFileSync(join(folder, "drive/lamp-pico-w.uf2")), RP2040);
  expect(read("lamp/firmware/pico-w/CMakeLists.txt")).toContain("set(PICO_BOARD pico_w)");
  expect(read("lamp/firmware/pico-w/tardigrade/CMakeLists.txt")).toContain("tardi-pico-sdk-wifi.c");
  expect(read("lamp/firmware/pico-w/tardigrade/CMakeLists.txt")).toContain("tardi-loaded-app.c");
  const release = `release ${APP} --board pico-w --key ${folder}/release.key --out ${folder}/release.wasm`;
  await prints(release, /cortex-m0: \d+ bytes/);
});
