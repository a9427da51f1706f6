// @needs arm-gcc
/** The port and its emulator have one author, so the vendor's headers are the judge of the registers. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { portFolder } from "../../../boards/toolchain/slot/module.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { unpacked } from "../../support/component/npm-packages.ts";

const CHECKS = join(import.meta.dirname, "rp2-registers.c");
const PORT = join(portFolder(), "rp2");

test.for(["rp2040", "rp2350"])("the port's registers are those of the Pico SDK for the %s", async (chip) => {
  const sdk = join(await unpacked("pico-sdk"), "src", chip, "hardware_regs/include");
  const headers = readdirSync(join(sdk, "hardware/regs")).map((name) => `regs/${name}`);
  const included = ["platform_defs.h", ...headers].flatMap((name) => ["-include", `hardware/${name}`]);
  const flags = ["-fsyntax-only", `-D${chip.toUpperCase()}`, `-I${sdk}`, "-I.", `-I${chip}`];
  await run("arm-none-eabi-gcc", [...flags, ...included, CHECKS], PORT);

  const checks = readFileSync(CHECKS, "utf8");
  const unchecked = ["registers.h", "usb-registers.h", `${chip}/addresses.h`]
    .flatMap((file) => readFileSync(join(PORT, file), "utf8").match(/(?<=^#define )\w+/gm) ?? [])
    .filter((name) => !new RegExp(`^SAME\\(${name}\\b`, "m").test(checks));
  // The port chooses the places of the USB packets itself.
  expect(unchecked).toEqual(["REGISTER", "PACKET_BYTES", "PACKET_AT", "PACKET"]);
});
