/** Watches what the outputs do during one failure: the states that the gateway sets, and the boards' own relays. */
import { Relay } from "../../../../boards/parts/relay.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { keyOfName } from "../../../gateway/control/expressions/translation.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { type Failure, wiredTo } from "./failures.ts";
import type { Reader, Target } from "./readers.ts";
import type { TrialSite } from "./trial-site.ts";

interface Track {
  readonly read: () => Value | undefined;
  value: Value | undefined;
  /** When it last changed, counted from the failure. */
  changedMs?: number;
}

export class OutputWatch {
  readonly #site: TrialSite;
  readonly #failure: Failure;
  readonly #readers: readonly Reader[];
  readonly #startMs: number;
  /** By the words that name the output. */
  readonly #tracks = new Map<string, Track>();
  readonly #relays: readonly string[];

  constructor(site: TrialSite, failure: Failure, readers: readonly Reader[]) {
    this.#site = site;
    this.#failure = failure;
    this.#readers = readers;
    this.#startMs = site.world.nowMs;
    const track = (name: string, read: Track["read"]): string => {
      this.#tracks.set(name, { read, value: read() });
      return name;
    };
    for (const target of readers.flatMap(({ targets }) => targets))
      track(nameOf(target), () => this.#reported(target));
    // Only an app can react to its own sensor, and every relay drops when its board has no power.
    const board = failure.kind === "sensor" || failure.kind === "device" ? failure.devices[0] : undefined;
    this.#relays = wiredTo(site.devices.find(({ id }) => id === board)).flatMap(([name, part]) =>
      part instanceof Relay
        ? track(`The relay ${name === "relay" ? "" : `${name} `}of ${board}`, () => part.isOn)
        : [],
    );
  }

  look(): void {
    for (const track of this.#tracks.values()) {
      const value = track.read() ?? track.value;
      if (value !== track.value) track.changedMs = this.#site.world.nowMs - this.#startMs;
      track.value = value;
    }
  }

  /** Returns whether the gateway can still switch a reader's output. */
  canSwitch({ device }: Target): boolean {
    const { kind, devices } = this.#failure;
    return (
      this.#site.nodes.some(({ isRunning }) => isRunning) && (kind === "sensor" || !devices.includes(device))
    );
  }

  describe(blind: readonly Reader[]): readonly string[] {
    if (this.#failure.kind === "mains") return ["Every output loses its power."];
    const lines = new Map(this.#relays.map((name) => [name, `${name} ${this.#course(name)}.`]));
    for (const reader of this.#readers)
      for (const target of reader.targets) {
        const name = nameOf(target);
        if (this.#tracks.get(name)?.value === undefined) continue;
        if (!this.canSwitch(target)) lines.set(name, `${name} cannot be switched.`);
        else if (reader.kind !== "automation" && blind.includes(reader))
          lines.set(name, `${name} ${this.#course(name)}.`);
      }
    return [...lines.values()];
  }

  #course(name: string): string {
    const { value, changedMs } = this.#tracks.get(name) as Track;
    const word = typeof value === "boolean" ? (value ? "on" : "off") : JSON.stringify(value);
    if (changedMs === undefined) return `stays ${word}`;
    return `goes ${typeof value === "boolean" ? "" : "to "}${word} within ${duration(changedMs)}`;
  }

  #reported({ device, state }: Target): Value | undefined {
    const row = this.#site.nodes.find(({ isRunning }) => isRunning)?.host?.row(device);
    const isVariable = row?.reported.variables?.some(({ name }) => keyOfName(name) === keyOfName(state));
    const entries = Object.entries(isVariable ? {} : (row?.reported.entries ?? {}));
    return entries.find(([name]) => keyOfName(name) === keyOfName(state))?.[1];
  }
}

function nameOf({ device, state }: Target): string {
  return `The output ${state} of ${device}`;
}
