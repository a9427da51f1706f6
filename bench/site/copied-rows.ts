/** From the rounds of copied ingest to rows: a bound that has to hold, and a goal. */
import { hex, median, sameChecksum, spread } from "../support/measure.ts";
import { type BenchRow, benchRow, type Peer } from "../support/rows.ts";

/** Of a site with copies to one gateway, whatever is in flight. */
const ONE = { bound: 0.45, goal: 0.7 };
/** To JetStream that syncs each write, by what is in flight. */
const SYNCED: Readonly<Record<number, { readonly bound: number; readonly goal: number }>> = {
  1: { bound: 0.8, goal: 1.5 },
  64: { bound: 2.5, goal: 5 },
  256: { bound: 7, goal: 12 },
};
/** To JetStream that answers before it syncs. */
const UNSYNCED: Readonly<Record<number, { readonly goal: number }>> = { 256: { goal: 1 } };

/** A site's ingest was quickest in this release. */
export const EARLIER_VERSION = "0.5.0";

export type SideName = "one" | "copies" | "earlier" | "synced" | "unsynced";

export interface CopiedRound {
  readonly perSecond: number;
  /** Processor microseconds of all its processes, a message. */
  readonly cpuUs: number;
  /** The generator's share of a core. */
  readonly generatorCpu: number;
  readonly checksum: number;
}

export interface CopiedResults {
  /** By "side inFlight". */
  readonly measured: ReadonlyMap<string, readonly CopiedRound[]>;
  readonly inFlight: readonly number[];
  /** Of NATS, where it took part. */
  readonly version: string | undefined;
  /** The file system synced each write of the one that should. */
  readonly isSynced: boolean;
}

export function toRows(results: CopiedResults): BenchRow[] {
  return results.inFlight.flatMap((inFlight) => rowsAt(results, inFlight));
}

function rowsAt({ measured, version, isSynced }: CopiedResults, inFlight: number): BenchRow[] {
  const roundsOf = (side: SideName) => measured.get(`${side} ${inFlight}`) ?? [];
  const ours = roundsOf("copies");
  const rowsBeside = (
    side: SideName,
    peer: Omit<Peer, "value">,
    ratios: { readonly bound?: number; readonly goal?: number },
  ): BenchRow[] => {
    const theirs = roundsOf(side);
    const claim = `acknowledged with copies, ${inFlight} in flight, beside ${peer.name}`;
    const row = {
      ...({ unit: "1/s", better: "more", ours: rate(ours) } as const),
      peer: { ...peer, value: rate(theirs) },
      checksum: theirs.reduce(
        (_, { checksum }, round) => sameChecksum({ ours: ours[round]?.checksum ?? 0, peer: checksum }),
        hex(0),
      ),
    };
    const { bound, goal } = ratios;
    const note = `ours ${told(ours)}; peer ${told(theirs)}`;
    const first = benchRow({ ...row, claim, note, ...(bound === undefined ? {} : { goal: bound }) });
    return goal === undefined
      ? [first]
      : [first, benchRow({ ...row, claim: `${claim}: goal`, note: "", goal })];
  };
  const rows = rowsBeside("one", { name: "one gateway", version: "" }, ONE);
  if (roundsOf("earlier").length > 0)
    rows.push(...rowsBeside("earlier", { name: "Tardigrade", version: EARLIER_VERSION }, {}));
  if (version === undefined) return rows;
  const how = isSynced ? "synced" : "NOT synced, as the file system has no chattr +S";
  return [
    ...rows,
    ...rowsBeside("synced", { name: `JetStream (${how})`, version }, SYNCED[inFlight] ?? {}),
    ...rowsBeside("unsynced", { name: "JetStream", version }, UNSYNCED[inFlight] ?? {}),
  ];
}

function rate(rounds: readonly CopiedRound[]): number {
  return median(rounds.map(({ perSecond }) => perSecond));
}

function told(rounds: readonly CopiedRound[]): string {
  const of = (figure: (round: CopiedRound) => number): number => Math.round(median(rounds.map(figure)));
  const perSecond = spread(rounds.map((round) => round.perSecond));
  return `${perSecond} a second, ${of(({ cpuUs }) => cpuUs)} us of processor each, its generator ${of(({ generatorCpu }) => generatorCpu * 100)} % of a core`;
}
