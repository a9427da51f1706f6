/** A board with the app test/fixtures/apps/peripherals, and parts at its pins. */
import { expect, onTestFinished } from "vitest";
import { Circuit, type Part } from "../../boards/parts/circuit.ts";
import { ERRORS, type ErrorCode } from "../../protocols/table.ts";
import { StreamRig } from "../support/boards/stream-rig.ts";
import type { BoardSuite } from "./board-suite.ts";

export const PERIPHERALS_APP = "test/fixtures/apps/peripherals/app.ts";
export const I2C = { sda: 2, scl: 3 };
export const UART = { tx: 8, rx: 9, baud: 19_200, parity: "even" } as const;
export const failed = (code: ErrorCode): number => -ERRORS[code].number;

export async function peripheralsRig(suite: Pick<BoardSuite, "open">, ...parts: Part[]) {
  const circuit = new Circuit(parts);
  const board = await suite.open({ app: PERIPHERALS_APP, circuit });
  onTestFinished(() => board.close());
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  let taken = 0;
  const unread = () =>
    rig.accepted.flatMap((message) => (message.kind === "log" ? [message.text] : [])).slice(taken);
  /** What the call returned. */
  const call = async (what: string, a = 0, b: number | string = 0): Promise<number> => {
    const { code, result } = await rig.command("call", {
      what,
      a,
      [typeof b === "string" ? "text" : "b"]: b,
    });
    expect(code).toBe(0);
    return result as number;
  };
  /** The next lines of its log. */
  const lines = async (count: number): Promise<string[]> => {
    await rig.until(20_000, () => unread().length >= count);
    const next = unread().slice(0, count);
    taken += next.length;
    return next;
  };
  return {
    rig,
    circuit,
    call,
    lines,
    /** Status and values that a driver gave its callback. */
    outcome: async (what: string, a = 0, b = 0): Promise<number[]> => {
      expect(await call(what, a, b)).toBe(0);
      return (await lines(1)).flatMap((line) => line.split(" ").map(Number));
    },
    errors: (component: string) =>
      rig.accepted.flatMap((message) =>
        message.kind === "error" && message.component === component ? [-message.code] : [],
      ),
    /** Restarts the app with another use of its UART. */
    listenFor: async (what: "frames" | "nothing") => {
      await call("listens", what === "frames" ? 1 : 2);
      await rig.command("restart-app");
    },
  };
}
