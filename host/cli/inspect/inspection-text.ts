/** An inspection in words. */
import type { Bound } from "../../../boards/toolchain/inspect/cost.ts";
import type { Entry, Inspection, Overview } from "../../../boards/toolchain/inspect/inspect.ts";

interface Wanted {
  readonly calls: boolean;
}

const CAUSES_MAX = 3;
const HOW_SURE = [
  "These are upper limits, and a run may do less. They assume that setup()'s declarations succeed and indices",
  'stay within their arrays. "some" stands for a number or name that is not known before the app runs.',
  "Stack and cycles count only the app's own code on a Pico. System calls, floating point, division,",
  "interrupts and waits for flash are extra.",
];

export function inspectionText(inspection: Inspection, { calls }: Wanted): string {
  const { entries, flows, doubts, memoryBytes } = inspection;
  const unknown = flows.filter(({ isUnknown }) => isUnknown).map(({ to }) => to);
  const flowLines = [
    ...flows.filter(({ isUnknown }) => !isUnknown).map(({ from, to }) => `  ${to} <- ${from.join("; ")}`),
    ...(unknown.length > 0 ? [`  unknown, because no input could be ruled out: ${unknown.join("; ")}`] : []),
  ];
  return text([
    `${titleOf(inspection)}, ${memoryBytes} bytes of memory`,
    ...entries.flatMap((entry) => ["", ...entryLines(entry), ...(calls ? callLines(entry) : [])]),
    ...(flows.length > 0 ? ["", "Which inputs can affect which outputs", ...flowLines] : []),
    "",
    ...doubts,
    ...HOW_SURE,
  ]);
}

/** The call graphs of `entries` follow the changes. */
export function changesText(
  { before, after, changes }: { before: Overview; after: Overview; changes: readonly string[] },
  entries: readonly Entry[] = [],
): string {
  return text([
    changes.length === 0
      ? `${titleOf(after)} uses the same pins and resources as ${titleOf(before)}. What it computes may differ.`
      : `${titleOf(after)}, compared with ${titleOf(before)},`,
    ...changes.map((change) => `  ${change}`),
    ...new Set([...before.doubts, ...after.doubts]),
    ...entries.flatMap((entry) => ["", entry.name, ...callLines(entry)]),
  ]);
}

const titleOf = ({ name, version }: Overview) => `${name} ${version}`.trim();
const row = (head: string, words: string) => `  ${head.padEnd(8)}${words}`;
/** Names are the app's own, and may hold anything. */
const text = (lines: readonly string[]) =>
  lines.map((line) => line.replace(/\S.*/s, (words) => words.replaceAll(/\p{Cc}/gu, " "))).join("\n");

function entryLines({ name, exports, touches, memory, stackBytes, cycles }: Entry): string[] {
  const bytes = (ranges: Entry["memory"]["read"]) => ranges.reduce((sum, [from, to]) => sum + to - from, 0);
  return [
    `${name} (${exports.join(", ")})`,
    ...[...Map.groupBy(touches, ({ verb }) => verb)].map(([verb, all]) =>
      row(verb, all.map(({ what }) => what).join("; ")),
    ),
    row(
      "memory",
      `reads up to ${bytes(memory.read)} bytes, writes up to ${bytes(memory.written)}; globals: reads ${memory.globalsRead.length}, writes ${memory.globalsWritten.length}`,
    ),
    row("stack", boundText(stackBytes, " bytes")),
    row("cycles", boundText(cycles, "")),
  ];
}

function boundText(bound: Bound, unit: string): string {
  if (bound.most !== null) return `at most ${bound.most.toLocaleString("en")}${unit}`;
  const more = bound.because.length - CAUSES_MAX;
  return `no bound found: ${bound.because.slice(0, CAUSES_MAX).join(", ")}${more > 0 ? `, and ${more} more` : ""}`;
}

function callLines({ calls }: Entry): string[] {
  return calls
    .filter((one) => one.calls.length > 0)
    .map((one, index) => row(index === 0 ? "calls" : "", `${one.function} -> ${one.calls.join(", ")}`));
}
