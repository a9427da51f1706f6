/** The Cortex-M0+'s system control block. */
import { expect, test, vi } from "vitest";
import { systemControl } from "../../../boards/simulators/pico/system-control.ts";
import { Violations } from "../../../boards/simulators/pico/violation.ts";

const [AIRCR, SCR, CCR] = [0xd0c, 0xd10, 0xd14];

test("a reset needs the key, and sleep modes that are not modelled are reported", () => {
  const reset = vi.fn();
  const block = systemControl(new Violations("throw"), reset);
  for (const value of [0x0000_0004, 0x05fa_0000]) block.writeUint32Atomic(AIRCR, value, 0);
  expect(reset).not.toHaveBeenCalled();
  block.writeUint32Atomic(AIRCR, 0x05fa_0004, 0);
  expect(reset).toHaveBeenCalledOnce();
  block.writeUint32Atomic(SCR, 0x10, 0);
  expect([block.readUint32(SCR), block.readUint32(CCR)]).toEqual([0x10, 0x208]);
  expect(() => block.writeUint32Atomic(SCR, 4, 0)).toThrow("SLEEPDEEP");
});
