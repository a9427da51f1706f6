// @module-tag slow
// @module-tag own-process
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { getPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { afterAll, expect, test, vi } from "vitest";
import { backupForDownload } from "../../../host/server/admin/backup-download.ts";
import { ended, running } from "../../support/processes.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-backup-priority-"));
afterAll(() => rmSync(folder, { recursive: true }));

test("a backup that somebody downloads does not wait behind the machine's other work", async () => {
  writeFileSync(join(folder, "tardigrade.yaml"), "mqtt: { port: 0 }\nhttp: { port: 0 }\n");
  const gateway = await running(["gateway", "run", "--announce"], /"ready"/, folder);
  gateway.kill("SIGTERM");
  await ended(gateway);
  const [spy, seen] = [join(folder, "spy.cjs"), join(folder, "priority")];
  const write = `require("fs").writeFileSync(${JSON.stringify(seen)}, String(require("os").getPriority()))`;
  writeFileSync(spy, `process.on("exit", () => ${write});`);
  vi.stubEnv("NODE_OPTIONS", `--require ${JSON.stringify(spy)}`);
  const { bytes, content } = await backupForDownload(join(folder, "data"));
  expect((await buffer(content)).length).toBe(bytes);
  expect(Number(readFileSync(seen, "utf8"))).toBe(getPriority());
});
