/** Finds out whether an app has a `Group`. Its size is known only when the app runs, so a board without parts is asked. */
import { Circuit } from "../../boards/parts/circuit.ts";
import type { BuiltApp } from "../../boards/toolchain/build.ts";
import { type DeclaredGroup, groupDeclaredIn } from "../model/board-groups.ts";
import { SimulatedClock } from "../simulation/machine/clock.ts";
import { BoardSession } from "./board-check/session.ts";
import { virtualBoard } from "./local-board.ts";

/** A board that has reported no group after so much simulated time has none. */
const REPORT_MS = 3000;

export async function findGroup(app: BuiltApp): Promise<DeclaredGroup | undefined> {
  // An app without the group's code is not run twice.
  if (!app.names.some((name) => name.includes("sdk/group/"))) return undefined;
  const clock = new SimulatedClock();
  const board = await virtualBoard({ ...app, debugFacts: undefined }, new Circuit(), { clock });
  const session = new BoardSession({ stream: board.stream, clock, firstId: 1 });
  const found = (): DeclaredGroup | undefined => groupDeclaredIn(session.report?.entries ?? []);
  board.powerOn?.(() => undefined);
  await session.open(0);
  let isOver = false;
  void session
    .until(REPORT_MS, () => found() !== undefined)
    .then(() => {
      isOver = true;
    });
  await clock.runUntil(() => isOver);
  session.close();
  return found();
}
