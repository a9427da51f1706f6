// @module-tag slow
/** An export has the readings that a running gateway has acknowledged since its last checkpoint. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { startGateway } from "../../../bench/support/gateway-process.ts";
import { APPLIED_KEY, encodeJson } from "../../../host/gateway/data/state/checkpoint.ts";
import { DerivedState } from "../../../host/gateway/data/state/derived-state.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { withUnsaved } from "../../../host/server/export/with-unsaved.ts";
import { History } from "../../../host/store/history/history.ts";
import { RecentReadings } from "../../../host/store/history/recent.ts";
import { openLmdbState } from "../../../host/store/lmdb-state.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { readLogFrom } from "../../../host/store/read-only-log.ts";
import { runInProcess } from "../../support/command-line.ts";
import { MAIN } from "../../support/processes.ts";

/** Saves the log's readings as a batch, as a gateway does after five minutes. */
async function saveCheckpoint(data: string): Promise<void> {
  const store = await openLmdbState({ path: join(data, "state") });
  const parts = { history: new History(), recent: new RecentReadings(), clock: systemClock() };
  const derived = new DerivedState({ ...parts, store, duplicatesOf: () => 0 });
  derived.load();
  for await (const records of readLogFrom(nodeDisk(data), "log", 0)) derived.replay(records);
  await derived.state.checkpoint();
  await store.close();
}

test("beside a gateway, and after it was killed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-unsaved-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [data, file] = [join(folder, "gateway"), join(folder, "out.csv")];
  const tardi = async (...args: string[]) =>
    expect(await runInProcess([...args, "--data", data])).toMatchObject({ code: 0 });
  const exported = async () => {
    await tardi("export", file, "--resolution", "raw", "--threads", "1");
    return readFileSync(file, "utf8").match(/\d+$/gm);
  };
  for (const power of [1, 2]) {
    const { child, port } = await startGateway({
      folder,
      cli: MAIN,
      config: ["plain: { families: [zigbee2mqtt] }"],
    });
    onTestFinished(() => child.kill());
    const client = await connectAsync(`mqtt://127.0.0.1:${port}`);
    await client.publishAsync("zigbee2mqtt/plug", JSON.stringify({ power }), { qos: 1 });
    await client.endAsync();
    if (power === 2) expect(await exported()).toEqual(["1", "2"]);
    await child.kill();
    if (power === 1) await saveCheckpoint(data);
  }
  const hasBatches = async () => {
    const state = await openLmdbState({ path: join(data, "state"), readOnly: true });
    const found = [...state.range({ from: "recent/", to: "recent0" })];
    await state.close();
    return found.length > 0;
  };
  expect(await hasBatches()).toBe(true);
  expect(await exported()).toEqual(["1", "2"]);
});

test("what was read from the log is dropped when the gateway saves it meanwhile", async () => {
  const saved = memoryState();
  const reader = withUnsaved(saved, { after: 0, changes: [["key", Uint8Array.of(1)]] });
  expect(reader().get("key")).toBeDefined();
  await saved.transaction((transaction) => transaction.put(APPLIED_KEY, encodeJson(100)));
  expect(reader().get("key")).toBeUndefined();
});
