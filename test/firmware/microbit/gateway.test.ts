// @needs qemu-arm
/** The user's path: `tardi build`, the HEX file on QEMU, a gateway at its serial port, and `tardi export`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { decodeRecord } from "../../../host/gateway/data/ingest/record.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { nodeDisk } from "../../../host/io/disk.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { openSegmentLog } from "../../../host/store/segment-log.ts";
import { qemuMicrobit } from "../../support/boards/microbit-target.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";
import { serialGateway } from "../../support/gateway/serial-gateway.ts";
import { byTier } from "../../support/tier.ts";
import { until } from "../../support/until.ts";

const ROUNDS = byTier({ short: 1, hunt: 10 });
const DEVICE = "microbit-01";
const [STROBE, LED] = [8, 25];
const folder = scratchFolder();

test("every value at the pins is stored once and in order, through resets and gateway restarts", async () => {
  const { prints } = dialogue();
  await prints(`build test/fixtures/apps/strobed-sensor/app.ts --board microbit --out ${folder}`, "written");
  const address = `127.0.0.1:${await freePort()}`;
  const startQemu = async () => {
    const hex = readFileSync(join(folder, "sensor-microbit.hex"), "utf8");
    const started = await qemuMicrobit(hex, { serial: `tcp:${address},server=on,wait=off` });
    await started.powerOn();
    return started;
  };
  let board = await startQemu();
  onTestFinished(() => board.close());
  const ledger: number[] = [];
  const present = async (count: number) => {
    for (let index = 0; index < count; index += 1) {
      const value = (ledger.length ** 2 % 1009) % 8;
      const strobe = board.pinLevel(LED) === 0 ? 1 : 0;
      for (const pin of [0, 1, 2]) board.drivePin(pin, (value >> pin) & 1 ? 1 : 0);
      board.drivePin(STROBE, strobe);
      await until("the app has read the value", () => board.pinLevel(LED) === strobe);
      ledger.push(value);
    }
  };
  const chipIds = new Set<string | undefined>();
  for (let round = 0; round < ROUNDS; round += 1) {
    // A new QEMU has an empty journal, so it numbers its messages from the start again.
    if (round % 5 === 1) board = await board.close().then(startQemu);
    // At this reset, one batch waits in the outbox and another is still open.
    await present(20);
    await board.reset();
    await present(3);
    const running = await serialGateway(folder, `tcp://${address}`, DEVICE, { keepsHistory: true });
    try {
      const device = () => running.gateway.device(DEVICE);
      await until("the board is online", () => device()?.state === "online");
      await present(round + 15);
      await board.reset();
      await present(2);
      await until(
        "the readings before the reset are stored",
        () => device()?.counts.readings === ledger.length - 2,
      );
      expect(await running.gateway.command(DEVICE, { name: "flush" })).toMatchObject({
        state: "acked",
        result: 2,
      });
      await until("all readings are stored", () => device()?.counts.readings === ledger.length);
      chipIds.add(device()?.chipId);
    } finally {
      await running.close();
    }
  }
  expect(chipIds.size).toBe(1);
  const [data, csv] = [join(folder, "data"), join(folder, "readings.csv")];
  expect(await loggedValues(data)).toEqual(ledger);
  await prints(`export ${csv} --data ${data} --resolution raw --threads 1`, "readings.csv");
  const [names = [], ...rows] = readFileSync(csv, "utf8")
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(","));
  // The export is ordered by time, which the gateway can only estimate for an earlier boot.
  expect(rows.map((row) => Number(row[names.indexOf("value")])).sort()).toEqual(ledger.toSorted());
}, 600_000);

async function loggedValues(data: string): Promise<number[]> {
  const log = await openSegmentLog({ disk: nodeDisk(data), folder: "log", clock: systemClock() });
  const values: number[] = [];
  for (let at = log.start; at < log.syncedEnd;) {
    const { records, next } = await log.read(at, 1 << 20);
    for (const { body } of records.map(({ payload }) => decodeRecord(payload)))
      if (body.type === "message" && body.message.kind === "telemetry")
        values.push(...body.message.readings.map(({ value }) => value));
    if (next <= at) break;
    at = next;
  }
  await log.close();
  return values;
}
