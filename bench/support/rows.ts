/** What a suite reports: one row a claim, ours beside a peer that was measured in the same run. */
import { table } from "../../host/terminal/output.ts";

export interface Peer {
  readonly name: string;
  readonly version: string;
  readonly value: number;
}

export interface BenchRow {
  readonly claim: string;
  readonly unit: string;
  readonly ours: number;
  readonly peer: Peer;
  /** Above 1 = we win, whichever way the unit counts. */
  readonly ratio: number;
  /** Least ratio that we promise; null where the row is told for orientation. */
  readonly goal: number | null;
  /** Checksum of the work that was done, the same for ours and the peer. */
  readonly checksum: string;
  readonly note: string;
  /** Where the two values also stand in a table that has a column for each side. */
  readonly cells?: { readonly line: string; readonly ours: string; readonly peer: string };
}

export interface RowInput extends Omit<BenchRow, "ratio" | "goal"> {
  /** Whether more of the unit is better. */
  readonly better: "more" | "less";
  readonly goal?: number;
}

export function benchRow({ better, goal, ...input }: RowInput): BenchRow {
  const { ours, peer } = input;
  const ratio = better === "more" ? ours / peer.value : peer.value / ours;
  return {
    ...input,
    ours: significant(ours),
    peer: { ...peer, value: significant(peer.value) },
    ratio: significant(ratio),
    goal: goal ?? null,
  };
}

/** Returns a row whose peer is a stated goal. By default, that is the most that is allowed. */
export function goalRow(
  claim: string,
  unit: string,
  ours: number,
  goal: number,
  { note = "", better = "less" }: Partial<Pick<RowInput, "note" | "better">> = {},
): BenchRow {
  return benchRow({
    claim,
    unit,
    better,
    ours,
    peer: { name: "goal", version: "", value: goal },
    goal: 1,
    checksum: "",
    note,
  });
}

/** Three figures carry what such a measurement is worth. */
function significant(value: number): number {
  if (!Number.isFinite(value)) return 0;
  return Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3));
}

const HEAD = ["claim", "unit", "ours", "peer", "peer's", "ratio", "goal", "met", "checksum"] as const;

/**
 * Returns an aligned table of the rows. Below it are the sides in columns, and the notes that are not empty.
 */
export function formatRows(rows: readonly BenchRow[]): string {
  const cells = rows.map(({ claim, unit, ours, peer, ratio, goal, checksum }) => {
    const met = goal === null ? "" : ratio >= goal ? "yes" : "no";
    const name = `${peer.name} ${peer.version}`.trim();
    return [claim, unit, ours, name, peer.value, ours === 0 ? "" : ratio, goal ?? "", met, checksum];
  });
  const notes = rows.filter(({ note }) => note !== "").map(({ claim, note }) => `- ${claim}: ${note}`);
  const sides = formatSides(sideBySide(rows));
  return [table(HEAD, cells), ...sides, ...(notes.length > 0 ? ["", ...notes] : [])].join("\n");
}

export interface SideBySide {
  readonly columns: readonly string[];
  /** Each line has a value for each column, if that side has been measured. */
  readonly lines: readonly { readonly name: string; readonly values: readonly (number | undefined)[] }[];
}

/** Arranges the rows that have `cells` in a table with a column for each side. */
export function sideBySide(rows: readonly BenchRow[]): SideBySide {
  const placed = rows.flatMap(({ cells, unit, ours, peer }) =>
    cells === undefined
      ? []
      : [
          { line: `${cells.line} (${unit})`, column: cells.ours, value: ours },
          { line: `${cells.line} (${unit})`, column: cells.peer, value: peer.value },
        ],
  );
  const columns = [...new Set(placed.map(({ column }) => column))];
  const lines = [...Map.groupBy(placed, ({ line }) => line)].map(([name, cells]) => ({
    name,
    values: columns.map((wanted) => cells.find(({ column }) => column === wanted)?.value),
  }));
  return { columns, lines };
}

/** Returns the table after an empty line, or nothing if it has no lines. */
function formatSides({ columns, lines }: SideBySide): string[] {
  const cells = lines.map(({ name, values }) => [name, ...values.map((value) => value ?? "")]);
  return lines.length === 0 ? [] : ["", table(["measurement", ...columns], cells)];
}
