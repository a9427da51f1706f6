/**
 * A coordinator here and two participants in processes of their own, over HTTP; each syncs its own folder.
 */
import { join } from "node:path";
import { folderStore, openCoordinator, overHttp } from "../../host/exports/transactions.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import { Child } from "../support/child.ts";
import { interleave, median, type SuiteOptions, sameChecksum, scaled, spread } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const AT_ONCE = 64;

export async function transactionsSuite(options: SuiteOptions): Promise<BenchRow[]> {
  const { lockRows } = await import("./locks.ts");
  return [...(await commitRows(options)), ...(await lockRows(options))];
}

export async function commitRows({ folder, rounds, scale, say }: SuiteOptions): Promise<BenchRow[]> {
  const ports = await freePorts(2);
  const children = ports.map((port) =>
    Child.node("participant", [
      join(import.meta.dirname, "participant.ts"),
      join(folder, `${port}`),
      `${port}`,
    ]),
  );
  const store = await folderStore(join(folder, "coordinator"));
  const coordinator = await openCoordinator({ store, send: overHttp() });
  try {
    await Promise.all(children.map((child) => child.next("ready")));
    const branches = ports.map((port) => ({ participant: `http://127.0.0.1:${port}` }));
    const protocols = {
      "2PC": (data: number) => coordinator.twoPhase(branches, { data }),
      "3PC": (data: number) => coordinator.threePhase(branches, { data }),
      TCC: (data: number) =>
        coordinator.tcc((attempt) =>
          Promise.all(branches.map(({ participant }) => attempt(participant, data))),
        ),
      saga: (data: number) => coordinator.saga(branches, { data }),
    };
    let sum = 0;
    const sides = Object.entries(protocols).map(([name, commit]) => {
      const inTurn = async (count: number): Promise<number> => {
        const tookMs: number[] = [];
        for (let data = 1; data <= count; data += 1) {
          const beganMs = performance.now();
          sum += data;
          await commit(data);
          tookMs.push(performance.now() - beganMs);
        }
        return median(tookMs);
      };
      const side = async (): Promise<{ ms: number; rate: number }> => {
        const [ms, each, beganMs] = [await inTurn(scaled(50, scale)), scaled(30, scale), performance.now()];
        await Promise.all(Array.from({ length: AT_ONCE }, () => inTurn(each)));
        return { ms, rate: (AT_ONCE * each * 1000) / (performance.now() - beganMs) };
      };
      return [name, side] as const;
    });
    say("commits");
    const results = await interleave(rounds, Object.fromEntries(sides));
    for (const child of children) child.send("sum");
    const [one, other] = await Promise.all(children.map((child) => child.next("sum")));
    const checksum = sameChecksum({ sum, one: Number(one?.sum), other: Number(other?.sum) });
    const row = (claim: string, unit: "ms" | "1/s", values: readonly number[]): BenchRow =>
      benchRow({
        ...{ claim, unit, checksum, goal: 1, ours: median(values), note: `rounds ${spread(values)}` },
        ...{
          better: unit === "ms" ? "less" : "more",
          peer: { name: "bound", version: "", value: unit === "ms" ? 10 : 1000 },
        },
      });
    return [...results].flatMap(([name, all]) => [
      row(
        `${name}: one commit, until all have carried it out`,
        "ms",
        all.map(({ ms }) => ms),
      ),
      row(
        `${name}: commits, ${AT_ONCE} at once`,
        "1/s",
        all.map(({ rate }) => rate),
      ),
    ]);
  } finally {
    coordinator.close();
    await Promise.all([store.close(), ...children.map((child) => child.stop())]);
  }
}
