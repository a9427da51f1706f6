// @needs etcd
/** The etcd that `tardi start` runs. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

const MODULE = new URL("../../host/simulation/workloads/demo/etcd-processes.ts", import.meta.url);

test("it outlives Ctrl-C, and not the process that started it", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-etcd-"));
  const program = `
    import { startEtcd } from ${JSON.stringify(MODULE)};
    process.on("SIGINT", () => setTimeout(() => console.log("drained"), 500));
    const { endpoints, ready } = await startEtcd(${JSON.stringify(folder)}, 1);
    await ready;
    console.log(endpoints[0]);`;
  const starter = spawn(process.execPath, ["--input-type=module", "-e", program], {
    stdio: ["ignore", "pipe", "inherit"],
    detached: true,
  });
  onTestFinished(() => {
    starter.kill("SIGKILL");
    rmSync(folder, { recursive: true, maxRetries: 5 });
  });
  const endpoint = String(await once(starter.stdout, "data")).trim();
  const answers = () =>
    fetch(`${endpoint}/version`).then(
      ({ ok }) => ok,
      () => false,
    );

  // As a terminal does: to the whole group.
  process.kill(-Number(starter.pid), "SIGINT");
  await once(starter.stdout, "data");
  expect(await answers()).toBe(true);

  starter.kill("SIGKILL");
  await expect.poll(answers, { timeout: 10_000 }).toBe(false);
});
