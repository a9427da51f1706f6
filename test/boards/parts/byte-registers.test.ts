import { expect, test } from "vitest";
import { byteRegisters } from "../../../host/exports/testing.ts";

test("the pointer moves on after each access, so that a FIFO can drop its sample then", () => {
  const fifo = [1, 2];
  const next = (register: number): number => {
    fifo.shift();
    return register;
  };
  const device = byteRegisters({ read: () => fifo[0] ?? 0, write: () => {}, next });
  expect([device.read(), device.read()]).toEqual([1, 2]);
});
