/** An erased board numbers its messages from the start. The gateway must not take them for duplicates. */
import { expect, test } from "vitest";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { mergeRow, resumeRow } from "../../../../host/gateway/data/state/merge-row.ts";
import { DEVICE, SerialWorld, streamBoard } from "../../../support/gateway/serial-world.ts";

async function worldWithBoard() {
  const world = new SerialWorld();
  await world.open(world.serialOptions());
  let isPlugged = true;
  /** Each call gives the same chip with an empty flash. */
  const flash = async (seed: string): Promise<void> => {
    const { clock, line, random } = world;
    const send = (bytes: Uint8Array): boolean => !isPlugged || line.send(bytes);
    world.board = await streamBoard({ id: DEVICE, clock, random: random.fork(seed), send, chipId: 7n });
    world.board.setLink(true);
    world.board.powerOn();
  };
  world.line.onData((bytes) => world.board.receive(bytes));
  world.line.onReady(() => world.board.linkReady());
  await flash("first");
  await world.clock.advance(5000);
  const plug = (isIn: boolean): void => {
    isPlugged = isIn;
  };
  return { world, flash, plug };
}

test.each([
  ["has run for longer than before", { isReset: false, isGatewayKilled: false }],
  ["has a higher boot number than before", { isReset: true, isGatewayKilled: false }],
  ["meets a restarted gateway", { isReset: false, isGatewayKilled: true }],
])("no reading is lost of an erased board that %s", async (_, { isReset, isGatewayKilled }) => {
  const { world, flash, plug } = await worldWithBoard();
  await world.drain();
  const before = world.closedReadings;
  expect(before).toBeGreaterThan(0);
  world.board.powerCut();
  if (isGatewayKilled) await world.crashGateway("kill");
  plug(false);
  await flash("second");
  await world.clock.advance(10_000);
  if (isReset) world.resetBoard();
  plug(true);
  await world.drain();
  await world.clock.advance(60_000);
  expect(world.gateway.device(DEVICE)?.counts).toMatchObject({
    readings: before + world.closedReadings,
    dropped: 0,
  });
});

test("a board keeps its journal's id through resets and power cuts", async () => {
  const { world } = await worldWithBoard();
  world.resetBoard();
  await world.clock.advance(5000);
  world.board.powerCut();
  world.board.powerOn();
  await world.clock.advance(5000);
  const hellos = (await world.records()).flatMap(({ body }) => (body.type === "hello" ? [body.hello] : []));
  expect(new Set(hellos.map(({ boot }) => boot))).toEqual(new Set([1, 2, 3]));
  expect([...new Set(hellos.map(({ journalId }) => journalId))]).toEqual([expect.any(Number)]);
});

test("nodes do not mix the message numbers from before and after an erasure", () => {
  const row = (journalId: number, to: number) => ({
    ...newRow(DEVICE),
    helloBoot: 1,
    journalId,
    life: journalId,
    stamps: { hello: `${journalId}` },
    numbers: [{ boot: 1, to }],
  });
  const [behind, ahead] = [row(1, 50), row(2, 3)];
  mergeRow(ahead, behind);
  expect(ahead).toMatchObject({ journalId: 2, numbers: [{ boot: 1, to: 3 }] });
  resumeRow(behind, ahead, "barn");
  expect(behind).toMatchObject({ journalId: 2, numbers: [] });
});
