/** Ports for programs that listen later. */
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, test } from "vitest";
import { freePort, freePorts } from "../../../host/io/free-ports.ts";

test("none is given twice or lies in the kernel's range, and one that is in use is passed over", async () => {
  const row = await freePort(3);
  const squatter = createServer().listen(row + 3, "127.0.0.1");
  // Behind a block's last port it may be in use already.
  await once(squatter, "listening").catch(() => undefined);
  const ports = [row, row + 1, row + 2, row + 3, ...(await freePorts(70))];
  squatter.close();
  expect(new Set(ports).size).toBe(74);
  expect(Math.max(...ports)).toBeLessThan(32_768);
});
