/** A logic analyser on the wires of a simulated board. It exports VCD (IEEE 1364, clause 18). */
import type { Circuit } from "../../../boards/parts/circuit.ts";
import { SECOND } from "../../../boards/parts/timeline.ts";
import { Lead } from "../../../boards/parts/wire.ts";
import { type PinView, TRACE_SECONDS } from "./types.ts";

/** A pin with more edges forgets the older half. Its level before them is then unknown. */
export const EDGES_MAX = 100_000;
const SLICES = 200;

/** PWM is not simulated edge by edge, so its level is x. */
type Edge = readonly [atNs: number, level: string];

export class PinRecorder {
  readonly #circuit: Circuit;
  readonly #probes: { readonly lead: Lead; readonly edges: Edge[]; readonly isWired: boolean }[];
  readonly #startNs: number;
  readonly #prefix: string;

  constructor(circuit: Circuit, pins: readonly number[], prefix = "GP") {
    this.#prefix = prefix;
    this.#circuit = circuit;
    this.#startNs = circuit.time.nowNs;
    this.#probes = pins.map((pin) => {
      const isWired = circuit.wireAt(pin) !== undefined;
      const edges: Edge[] = [];
      const lead: Lead = new Lead(pin, { onChange: () => this.#record(lead, edges) });
      circuit.connect(lead);
      this.#record(lead, edges);
      return { lead, edges, isWired };
    });
  }

  views(): PinView[] {
    const endNs = this.#nowNs();
    return this.#used().map(({ lead: { pin, pwm, level }, edges }) => ({
      pin,
      state: pwm ? `PWM ${Math.round(pwm.hz)} Hz, ${Math.round(pwm.duty * 100)} %` : level ? "high" : "low",
      trace: traceOf(edges, endNs),
    }));
  }

  vcd(): string {
    const used = this.#used();
    const changes = used
      .flatMap(({ lead, edges }) => edges.map(([atNs, level]) => [atNs, `${level}p${lead.pin}`] as const))
      .sort(([one], [other]) => one - other);
    return [
      "$timescale 1 ns $end",
      "$scope module board $end",
      ...used.map(({ lead: { pin } }) => `$var wire 1 p${pin} ${this.#prefix}${pin} $end`),
      "$upscope $end",
      "$enddefinitions $end",
      ...changes.map(([atNs, change], at) =>
        atNs === changes[at - 1]?.[0] ? change : `#${atNs}\n${change}`,
      ),
      `#${this.#nowNs() + 1}\n`,
    ].join("\n");
  }

  /** Returns the probes of the pins that have a part or have changed. */
  #used() {
    // PWM can begin or end without an edge.
    for (const { lead, edges } of this.#probes) this.#record(lead, edges);
    return this.#probes.filter(({ edges, isWired }) => isWired || edges.length > 1);
  }

  #record(lead: Lead, edges: Edge[]): void {
    const duty = lead.pwm?.duty ?? 0;
    const level = duty > 0 && duty < 1 ? "x" : String(lead.level);
    if (edges.at(-1)?.[1] === level) return;
    if (edges.push([this.#nowNs(), level]) > EDGES_MAX) edges.splice(0, EDGES_MAX / 2);
  }

  #nowNs(): number {
    return Math.max(0, Math.round(this.#circuit.time.nowNs - this.#startNs));
  }
}

function traceOf(edges: readonly Edge[], endNs: number): string {
  const sliceNs = (TRACE_SECONDS * SECOND) / SLICES;
  const startNs = endNs - SLICES * sliceNs;
  let at = edges.findLastIndex(([atNs]) => atNs <= startNs);
  let trace = "";
  for (let slice = 1; slice <= SLICES; slice += 1) {
    const before = at;
    while ((edges[at + 1]?.[0] ?? Number.POSITIVE_INFINITY) <= startNs + slice * sliceNs) at += 1;
    trace += at - before > 1 ? "x" : (edges[at]?.[1] ?? " ");
  }
  return trace;
}
