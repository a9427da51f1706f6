/** Nobody but its owner reads a data folder or a backup of it. */
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { ended, MAIN, run, running } from "../../support/processes.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-private-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Files that others can read, write or run. */
function openToOthers(data: string): string[] {
  const files = readdirSync(data, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  expect(files.length).toBeGreaterThan(4);
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return paths.filter((path) => (statSync(path).mode & 0o077) !== 0);
}

test("a gateway's files, those of an earlier version, a backup and what it restores", async () => {
  const [data, backup] = [join(folder, "data"), join(folder, "site.tar.gz")];
  const text = `data: ${data}\nmqtt: { port: ${await freePort()} }\nhttp: { port: ${await freePort()} }\n`;
  writeFileSync(join(folder, "site.yaml"), text);
  for (const isEarlier of [false, true]) {
    if (isEarlier)
      for (const name of readdirSync(join(data, "log"))) chmodSync(join(data, "log", name), 0o644);
    const gateway = await running(
      ["gateway", "run", "--config", "site.yaml", "--announce"],
      /"ready"/,
      folder,
    );
    expect(openToOthers(data)).toEqual([]);
    gateway.kill();
    await ended(gateway);
  }
  expect(await run(process.execPath, [MAIN, "backup", backup, "--data", data])).toMatchObject({ code: 0 });
  expect(statSync(backup).mode & 0o777).toBe(0o600);
  const restored = join(folder, "restored");
  mkdirSync(restored);
  // As root restores for the account of a service.
  const owner = process.getuid?.() === 0 ? 65_534 : statSync(restored).uid;
  chownSync(restored, owner, statSync(restored).gid);
  expect(await run(process.execPath, [MAIN, "restore", backup, "--data", restored])).toMatchObject({
    code: 0,
  });
  expect(openToOthers(restored)).toEqual([]);
  for (const path of [restored, join(restored, "log"), join(restored, "audit.log")])
    expect(statSync(path).uid).toBe(owner);
});
