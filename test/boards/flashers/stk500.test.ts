// @needs avrdude
/** Debian's boot loader image on the emulated ATmega328P, flashed by avrdude and by us. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "vitest";
import { parseIntelHex } from "../../../boards/flashers/intel-hex.ts";
import { flashByStk500 } from "../../../boards/flashers/stk500.ts";
import { FLASH_BYTES, UnoMachine } from "../../../boards/simulators/uno/machine.ts";
import { AVR_BOOT_LOADERS } from "../../../scripts/testing/test-programs.ts";
import { STANDARD_FIRMATA } from "../../support/boards/uno-stream.ts";
import { MAIN, run } from "../../support/processes.ts";
import { IS_HUNT } from "../../support/tier.ts";

const LOADER = `${AVR_BOOT_LOADERS}/atmega/ATmegaBOOT_168_atmega328.hex`;
const BOOT_ADDRESS = 0x7800;
const BLINK = STANDARD_FIRMATA.replace("StandardFirmata", "Blink");
const SKETCH = IS_HUNT ? STANDARD_FIRMATA : BLINK;
const flashOf = (file: string) => parseIntelHex(readFileSync(file, "utf8"), FLASH_BYTES);
const sketchIn = (flash: Uint8Array) => Buffer.from(flash.subarray(0, BOOT_ADDRESS)).toString("hex");

/** Its time passes only while it answers, so that the boot loader's patience does not depend on the host. */
function board() {
  const said: number[] = [];
  const flash = flashOf(LOADER).fill(0, 0, 256);
  const machine = new UnoMachine({ flash, bootAddress: BOOT_ADDRESS, onSerial: (byte) => said.push(byte) });
  machine.advance(250_000);
  const answer = (bytes: Uint8Array) => {
    machine.receive(bytes);
    machine.advance(200 * bytes.length);
    for (let before = -1; said.length > before; machine.advance(1000)) before = said.length;
    return Uint8Array.from(said.splice(0));
  };
  return { machine, answer };
}

test.each([
  [
    "avrdude",
    (at: string) => run("avrdude", ["-pm328p", "-carduino", `-Pnet:${at}`, `-Uflash:w:${SKETCH}:i`]),
  ],
  [
    "tardi flash",
    (at: string) =>
      run(process.execPath, [
        MAIN,
        "flash",
        IS_HUNT ? "firmata" : BLINK,
        "--board",
        "uno",
        "--port",
        `tcp://${at}`,
      ]),
  ],
])("%s writes a sketch over an older one", async (name, flash) => {
  const { machine, answer } = board();
  // avrdude first sends two requests of two bytes, and discards what arrives in the next moment. A later
  // answer would put it out of step, so the board misses them, as one does that is still starting.
  let missedBytes = name === "avrdude" ? 4 : 0;
  const heard = (bytes: Buffer) => {
    const rest = bytes.subarray(missedBytes);
    missedBytes -= bytes.length - rest.length;
    return rest;
  };
  await using server = createServer({ noDelay: true }, (socket) =>
    socket.on("data", (bytes: Buffer) => socket.write(answer(heard(bytes)))).on("error", () => {}),
  ).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { code, stdout, stderr } = await flash(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  expect(code, stderr).toBe(0);
  expect(stdout + stderr).toContain("verified");
  expect(sketchIn(machine.flash)).toBe(sketchIn(flashOf(SKETCH)));
});

function flashed(answer: (bytes: Uint8Array, baudRate: number) => Uint8Array, flash = new Uint8Array(128)) {
  let [hear, rate] = [(_bytes: Uint8Array) => {}, 0];
  const port = {
    path: "COM3",
    write: (bytes: Uint8Array) => hear(answer(bytes, rate)),
    onData: (listener: typeof hear) => {
      hear = listener;
      return () => {};
    },
    setLines: async () => {},
    setBaudRate: async (baudRate: number) => {
      rate = baudRate;
    },
  };
  return flashByStk500(port, flash, { progress: () => {} });
}

test.concurrent("a bit that the cable flips is found by reading back", async () => {
  const { answer } = board();
  const flipping = (bytes: Uint8Array) => answer(bytes.length > 128 ? bytes.with(4 + 0x21, 1) : bytes);
  await expect(flashed(flipping)).rejects.toThrow("Address 0x21 does not hold what was written");
});

test.concurrent("an old Nano is found at its own rate, and its larger boot loader is spared", async () => {
  const { answer } = board();
  const nano = (bytes: Uint8Array, rate: number) => (rate === 57_600 ? answer(bytes) : Uint8Array.of(0));
  await expect(flashed(nano, new Uint8Array(31_000))).rejects.toThrow("the boot loader leaves only 30720");
});

test.concurrent("another chip is not written to, though a late answer comes before its signature", async () => {
  const mega168 = ([command]: Uint8Array) => Buffer.from(command === 0x75 ? "1410141e940610" : "1410", "hex");
  await expect(flashed(mega168)).rejects.toThrow("not an ATmega328 (signature 1e9406)");
});

test.concurrent("silence gets a remedy", async () => {
  await expect(flashed(() => new Uint8Array())).rejects.toThrow(
    /No boot loader answers at COM3.*press RESET/,
  );
});
