import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { choicesAt } from "../../../host/config/platform-defaults.ts";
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
    expect(() => gateway.logs({ devcie: "pump" } as never)).toThrow("did you mean device?");
    await expect(gateway.setDesired("pump", {}, { ifVerison: 1 } as never)).rejects.toThrow(
      "did you mean ifVersion?",
    );
    await expect(gateway.command("pump", { name: "run", timeout: 1 } as never)).rejects.toThrow(
      "did you mean timeoutMs?",
    );
    await expect(gateway.command("pump", { name: "run", timeoutMs: 1000 })).rejects.toMatchObject({
      code: "DEVICE_UNKNOWN",
    });
    expect((await fetch(`http://127.0.0.1:${httpPort}/api/health/live`)).status).toBeLessThan(500);
  } finally {
    await close();
    rmSync(data, { recursive: true, force: true });
  }
});

test("it takes the defaults of its environment, unless they would hide or shorten stored history", async () => {
  const data = mkdtempSync(join(tmpdir(), "tardigrade-started-"));
  const { env } = process;
  // A WebAssembly host keeps the state in memory.
  process.env = { ...env, SHELL: "/bin/jsh" };
  onTestFinished(() => {
    process.env = env;
    rmSync(data, { recursive: true, force: true });
  });
  const config = { data, mqtt: { port: 0 }, http: { port: 0 }, log: { level: "silent" } } as const;
  await (await startGateway(config)).close();
  expect(existsSync(join(data, "state"))).toBe(false);
  expect(choicesAt(data)).toMatchObject({ "store.retentionMb": 64 });
  await (await startGateway({ ...config, store: { state: "lmdb" } })).close();
  expect(Object.keys(choicesAt(data)).join()).not.toMatch(/state|retention/);
});

test("what is wrong in its configuration is said", async () => {
  await expect(startGateway({ sight: "greenhouse" })).rejects.toMatchObject({
    code: "CONFIG_INVALID",
    message: expect.stringContaining("site"),
  });
});
