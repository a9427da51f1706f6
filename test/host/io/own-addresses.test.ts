/** The addresses of this machine. */
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { ownAddresses } from "../../../host/io/machine/own-addresses.ts";

test("they include loopback, and there are none where a sandbox forbids the question", () => {
  expect(ownAddresses().map(({ address }) => address)).toContain("127.0.0.1");
  onTestFinished(syncBuiltinESMExports);
  using _forbidden = vi.spyOn(os, "networkInterfaces").mockImplementation(() => {
    throw new Error("uv_interface_addresses returned Unknown system error 97");
  });
  syncBuiltinESMExports();
  expect(ownAddresses()).toEqual([]);
});
