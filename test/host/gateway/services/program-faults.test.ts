/** What a gateway makes of the faults of a C program. test/firmware/component/product.test.ts has a real one. */
import { expect, test } from "vitest";
import { ERRORS, RESET_REASONS, type ResetReason } from "../../../../protocols/table.ts";
import { alertRig } from "../../../support/gateway/alert-rig.ts";

interface Fault {
  readonly reason?: ResetReason;
  readonly pc?: number;
  readonly thread?: string;
  readonly name?: string;
  readonly version?: string;
}

/** A board that has just taken the version 1.1.0 of its app "logic". */
async function updatedBoard() {
  const { world, pass, open } = await alertRig();
  const board = await world.device("room", { app: "logic" });
  const boot = async (): Promise<void> => {
    board.powerCut();
    board.connect();
    await pass(5000);
  };
  for (board.version of ["1.0.0", "1.1.0"]) await boot();
  const crash = async (fault: Fault = {}): Promise<void> => {
    const {
      reason = "program",
      pc = 0xc1f2,
      thread = "control",
      name = "cold-room",
      version = "3.2.0",
    } = fault;
    const detail = RESET_REASONS.indexOf(reason);
    const note = Buffer.alloc(36 + 112);
    note.writeUInt16LE(ERRORS.RESTARTED.number);
    note.writeUInt32LE(detail, 16);
    note.writeUInt8(6, 36);
    note.writeUInt32LE(pc, 40);
    note.write(version, 60);
    note.write(thread, 84, "latin1");
    note.write(name, 124);
    await boot();
    board.error(ERRORS.RESTARTED.number, { component: "system", severity: 3, detail, crash: note });
    await pass(20_000);
  };
  return { gateway: world.gateway, open, crash };
}

test("a fault of the program is its own, and no alert blames the app's release", async () => {
  const { gateway, open, crash } = await updatedBoard();
  await crash();
  const text = "The C firmware crashed at 0x0000c1f2, in the thread control: undefined instruction.";
  expect(gateway.crashes()).toMatchObject({
    crashes: [{ app: "cold-room", text, releases: [{ version: "3.2.0" }] }],
    releases: [{ crashes: 0 }, { crashes: 0 }],
  });
  expect(open()).toMatchObject([{ code: "RESTARTED", cause: text }]);
  expect(JSON.stringify(open())).not.toContain("1.1.0");
});

test.for([
  ["a fault during a callback", { reason: "callback-fault" }],
  ["a fault of a program that has no app", { name: "logic", version: "1.1.0" }],
] as const)("%s counts against the release", async ([, fault]) => {
  const { gateway, open, crash } = await updatedBoard();
  await crash(fault);
  expect(gateway.crashes().releases).toMatchObject([{ version: "1.1.0", crashes: 1 }, { crashes: 0 }]);
  expect(open().map(({ code }) => code)).toContain("CRASH_NEW");
});

test("faults differ by their address, and without one by their thread", async () => {
  const { gateway, crash } = await updatedBoard();
  for (const fault of [{}, { thread: "radio" }, { pc: 0xd000 }, { pc: 0 }, { pc: 0, thread: "\x1b[2J" }])
    await crash(fault);
  expect(
    gateway.crashes().crashes.map(({ count, place, program }) => [count, place ?? program?.thread]),
  ).toEqual([
    [1, "?[2J"],
    [1, "control"],
    [1, "0x0000d000"],
    [2, "0x0000c1f2"],
  ]);
});
