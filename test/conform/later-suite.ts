/**
 * A board opposite a gateway of a later version: what it does not know holds up nothing, and is told of once.
 */
import { afterEach, describe, expect, test } from "vitest";
import { ERRORS } from "../../protocols/table.ts";
import { StreamRig } from "../support/boards/stream-rig.ts";
import type { TargetBoard } from "../support/boards/target.ts";
import { fromHex } from "../support/core/vectors.ts";
import { type BoardSuite, CONFORM_APP } from "./board-suite.ts";
import { grown } from "./grown.ts";

const WALL_MS = 1_795_000_000_000;
const STAMP = BigInt(WALL_MS + 30_000) << 16n;

/**
 * Kinds 15, 200 and 2^40, the first numbered; a shadow whose role is 7; an answer, which only devices give.
 */
const LATER = [
  "a5000f01010209030a04627878",
  "a10018c8",
  "a2001b000001000000000001f6",
  "a4000a010702010380",
  "a4000c0101020003f5",
].map(fromHex);

export function laterSuite(suite: BoardSuite): void {
  describe(`${suite.name} and a later gateway`, () => {
    const opened: TargetBoard[] = [];
    afterEach(async () => {
      for (const board of opened.splice(0)) await board.close();
    });
    const start = async (): Promise<StreamRig> => {
      const board = await suite.open({ app: CONFORM_APP });
      opened.push(board);
      const rig = new StreamRig(board);
      rig.send = (message) => rig.link.enqueue(grown(message), board.nowMs());
      rig.time = { wallMs: WALL_MS, hlc: STAMP };
      await board.powerOn();
      await rig.open();
      return rig;
    };

    test("fields more, in each message and each list: all is as ever", async () => {
      const rig = await start();
      const answer = await rig.command("burst", { lines: 3 }, { hlc: STAMP + 1000n });
      expect(answer.code).toBe(0);
      expect(answer.hlc).toBeGreaterThan(STAMP + 1000n);
      const entries = [
        { key: "level", value: 12.5 },
        { key: "enabled", value: true },
      ];
      rig.send({ kind: "shadow", role: 0, version: 3, entries });
      expect(await rig.until(3000, () => rig.of("shadow").at(-1)?.version === 3)).toBe(true);
      expect(rig.of("shadow").at(-1)?.entries).toEqual(entries);
      // Acknowledged, nothing is sent again, though it is asked for.
      await rig.run(1000);
      const said = rig.of("log").length;
      const { boot, seq } = rig.accepted.at(-1) as { readonly boot: number; readonly seq: number };
      rig.send({ kind: "durableAck", boot, seq, resend: true });
      await rig.run(1000);
      expect(rig.of("log")).toHaveLength(said);
      expect(rig.accepted.filter(({ kind }) => kind === "error")).toEqual([]);
    });

    test("kinds and words that it does not know: skipped, and told of once", async () => {
      const rig = await start();
      const { boot, session } = rig.hello ?? {};
      for (let round = 0; round < 12; round += 1) {
        for (const bytes of LATER) rig.link.enqueue(bytes, rig.board.nowMs());
        // Behind them in the line.
        expect((await rig.command("runs")).result).toBe(round + 1);
      }
      await rig.run(500);
      const codes = rig.accepted.flatMap((message) => (message.kind === "error" ? [message.code] : []));
      expect(codes).toEqual([ERRORS.MESSAGE_KIND.number]);
      expect(rig.hello).toMatchObject({ boot, session });
    });
  });
}
