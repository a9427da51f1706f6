import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startGateway } from "../../../host/exports/gateway.ts";
import { freePort } from "../../../host/io/free-ports.ts";

test("a gateway in three lines, with the machine's own parts", async () => {
  const data = mkdtempSync(join(tmpdir(), "tardigrade-started-"));
  const mqtt = { mode: "embedded", port: await freePort() };
  const { gateway, httpPort, close } = await startGateway({
    site: "greenhouse",
    data,
    mqtt,
    http: { port: 0 },
    log: { level: "silent" },
  });
  try {
    expect(gateway.devices()).toEqual([]);
    expect((await fetch(`http://127.0.0.1:${httpPort}/api/health/live`)).status).toBeLessThan(500);
  } finally {
    await close();
    rmSync(data, { recursive: true, force: true });
  }
});

test("what is wrong in its configuration is said", async () => {
  await expect(startGateway({ sight: "greenhouse" })).rejects.toMatchObject({
    code: "CONFIG_INVALID",
    message: expect.stringContaining("site"),
  });
});
