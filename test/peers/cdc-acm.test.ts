// @needs gcc socat
/** `tardi flash` at a port with the failures of Linux's driver cdc-acm. provision.test.ts has `tardi provision` there. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { openWithLines } from "../../host/io/devices/serial.ts";
import { plugIntoAcm } from "../support/boards/cdc-acm.ts";
import { EspRom } from "../support/boards/esp-rom.ts";
import { scratchFolder } from "../support/command-line.ts";
import { MAIN } from "../support/processes.ts";
import { PtyPair } from "../support/pty-pair.ts";

const IMAGE = Buffer.alloc(4096, "image");
const file = join(scratchFolder(), "app.bin");

test("an ESP32 is reset, flashed and started without a break, and a port that fails is named", async () => {
  writeFileSync(file, IMAGE);
  const rom = new EspRom();
  const { path, runNode } = await plugIntoAcm(rom);
  const args = [MAIN, "flash", file, "--board", "esp32-c3", "--address", "0x10000", "--port", path];
  const { code, stderr, changes } = await runNode(args);
  expect([code, stderr, rom.mode]).toEqual([0, "Flashing app.bin\n", "app"]);
  expect(rom.flash.subarray(0x1_0000, 0x1_1000).equals(IMAGE)).toBe(true);

  expect(await runNode(args, 0)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/DTR and RTS of .* cannot be set.*EPIPE/s),
  });
  expect(await runNode(args, changes - 1)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/written and verified.*Press EN/s),
  });
}, 120_000);

test("a port that has no lines is no failure, but one that has gone is", async () => {
  const pair = new PtyPair();
  onTestFinished(() => pair.close());
  await pair.plug();
  using port = await openWithLines(pair.host);
  await port.setLines({ dtr: true, rts: false });
  await pair.unplug();
  await expect(port.setLines({ dtr: true, rts: false })).rejects.toMatchObject({ code: "SERIAL_LOST" });
});
