// @module-tag slow
// @module-tag own-process
/** A real data folder on a disk where no file can get a new block, because another program takes each free one. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { openConfig } from "../../../../host/config/config-file.ts";
import { takeLock } from "../../../../host/io/machine/lock-file.ts";
import { runGateway } from "../../../../host/server/run-gateway.ts";
import { editSettings } from "../../../../host/server/settings/edit.ts";
import { SettingsKeeper } from "../../../../host/server/settings/keeper.ts";
import { scratchFolder } from "../../../support/command-line.ts";

const disk = vi.hoisted(() => ({
  isFull: false,
  allocate(contents: { readonly length: number }): void {
    if (this.isFull && contents.length > 0) throw Object.assign(new Error("no space"), { code: "ENOSPC" });
  },
}));
vi.mock("node:fs", async (load) => {
  const real = await load<typeof import("node:fs")>();
  const write: typeof real.writeFileSync = (path, contents, options) => {
    // A small file is replaced through a draft, which gets its contents by other calls.
    disk.allocate(String(path).endsWith(".partial") ? "contents" : (contents as string));
    real.writeFileSync(path, contents, options);
  };
  return { ...real, writeFileSync: write };
});
vi.mock("node:fs/promises", async (load) => {
  const real = await load<typeof import("node:fs/promises")>();
  const writeFile: typeof real.writeFile = async (path, contents, options) => {
    disk.allocate(contents as string);
    await real.writeFile(path, contents, options);
  };
  const statfs = async (path: string) => ({
    ...(await real.statfs(path)),
    ...(disk.isFull && { bfree: 0, bavail: 0 }),
  });
  return { ...real, writeFile, statfs };
});

test("a gateway starts after a crash, with the settings in force, and still has its folder alone", async () => {
  const data = scratchFolder();
  const place = { config: join(data, "site.yaml") };
  writeFileSync(place.config, `data: ${data}\nmqtt: { port: 0 }\nhttp: { port: 0 }\nlog: { level: error }\n`);
  const start = async () => runGateway((await new SettingsKeeper(place).begin()).config, place);
  await (await start()).close();
  await editSettings(openConfig(place), { set: { site: "other" } }, { who: "anna", via: "cli", timeMs: 1 });
  rmSync(join(data, "state/closed.json"));
  const database = readFileSync(join(data, "state/data.mdb"));
  disk.isFull = true;
  const running = await start();
  try {
    expect(running.gateway.info().site).not.toBe("other");
    expect(running.gateway.alerts().map(({ code }) => code)).not.toContain("STATE_CORRUPT");
    expect(readFileSync(join(data, "state/data.mdb")).equals(database)).toBe(true);
    await expect(takeLock(join(data, "lock"))).rejects.toMatchObject({ code: "LOG_LOCKED" });
  } finally {
    await running.close();
    disk.isFull = false;
  }
});
