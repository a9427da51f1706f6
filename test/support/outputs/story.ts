/** Tells what has happened to an output that has failed. No verdict depends on it. */
import { type Failure, formatTime } from "./judge.ts";
import type { Spans } from "./ledger.ts";
import type { Rig } from "./rig.ts";

const AFTERMATH_MS = 60_000;

interface Line {
  readonly atMs: number;
  readonly text: string;
  readonly output?: string;
}

export class Story {
  readonly #lines: Line[] = [];

  /** Takes a line of the simulator's timeline, unless the ledger has it too. */
  note(atMs: number, line: string): void {
    if (!/ goes o|An operator asks|tells phone/.test(line)) this.#lines.push({ atMs, text: line.slice(20) });
  }

  /** Notes what the owner of each device believes. It sends no request, which would change the run. */
  followBeliefs(rig: Rig): void {
    for (const { name, id, state, entries, pin } of rig.outputs) {
      let before = "";
      rig.site.world.every("1s", () => {
        // Asking is dear, so it is done each second only while something happens.
        const quietMs = rig.nowMs - Math.max(entries.at(-1)?.atMs ?? 0, pin.at(-1)?.atMs ?? 0);
        if (quietMs > 3000 && rig.nowMs % 10_000 >= 1000) return;
        const node = rig.site.ownerOf(id);
        if (node?.gateway.device(id) === undefined) return;
        const view = node.gateway.outputs(id).find((one) => one.state === state);
        const belief =
          view &&
          `${view.decision.value} by ${view.decision.by} at ${formatTime(view.decision.atMs)}, ${view.status}`;
        const text = `    ${node.name} believes: ${belief ?? "nothing"}`;
        if (text !== before) this.#lines.push({ atMs: rig.nowMs, text, output: name });
        before = text;
      });
    }
  }

  tell(rig: Rig, failure: Failure): string[] {
    const output = rig.outputs.find(({ name }) => name === failure.output);
    const objection = { atMs: failure.atMs, text: "THE JUDGE OBJECTS." };
    if (output === undefined)
      return format([...this.#lines.filter((line) => !line.output), objection], failure);
    const isAboutOther = (text: string): boolean =>
      rig.outputs.some(({ id, name }) => text.includes(id) || text.includes(`-${name}`)) &&
      !text.includes(output.id) &&
      !text.includes(`-${output.name}`);
    const lines = [
      { atMs: 0, text: JSON.stringify(output.writers) },
      ...this.#lines.filter((line) => (line.output ? line.output === output.name : !isAboutOther(line.text))),
      ...output.entries.map(({ atMs, kind, ...rest }) => ({
        atMs,
        text: [
          kind.toUpperCase(),
          ...Object.entries(rest).flatMap(([key, value]) => (key === "answeredMs" ? [] : value)),
        ].join(" "),
      })),
      ...output.pin.map(({ atMs, value }) => ({ atMs, text: `  pin: ${value ?? "no power"}` })),
      ...tellSpans("unreachable", output.device.unreachable),
      ...[output.floor ?? [], output.thermometer ?? []]
        .flat()
        .flatMap(({ unit, unheard, named }) => [
          ...tellSpans(`unheard ${unit.id}`, unheard),
          ...tellSpans(`named ${unit.id}`, named),
        ]),
      ...[...output.device.alerts].flatMap(([alert, spans]) => tellSpans(alert, spans)),
      objection,
    ];
    return format(lines, failure);
  }
}

function format(lines: readonly Line[], failure: Failure): string[] {
  return lines
    .filter(({ atMs }) => atMs <= failure.atMs + AFTERMATH_MS)
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ atMs, text }) => `  ${formatTime(atMs)} ${text}`);
}

function tellSpans(text: string, { all }: Spans): Line[] {
  return all.flatMap(({ fromMs, toMs }) => [
    { atMs: fromMs, text: `begins: ${text}` },
    { atMs: toMs, text: `ends: ${text.split(" ")[0]}` },
  ]);
}
