/**
 * The outputs as this node knows them: those in the rows, and its own changes that are not applied yet. A
 * change counts at once, and is written to the log as soon as the log takes it.
 */

import type { Dispose } from "../../../io/seams.ts";
import { mergeOutputs, type Output, type Outputs, outputIn } from "../../../model/arbiter/decisions.ts";
import { brokenInvariantOf } from "../../../model/arbiter/states.ts";
import { reportError, unlessFull } from "../../../model/ports.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

interface Page {
  outputs: Outputs;
  /** The outputs of the row when they were last merged in. */
  stored: Outputs | undefined;
  unwritten: Outputs | undefined;
  offset: number;
}

const NONE: Outputs = {};

export class Book {
  /** It is called when an output gets a doubt. */
  onDoubt: () => void = () => undefined;
  /** It keeps what the log does not take (../reserve.ts), and sets this when it has opened. */
  reserve!: {
    readonly isInUse: boolean;
    changed(): void;
    keep(toLog: () => Promise<void> | undefined): Promise<void>;
  };
  /** Something has looked after an output since the start, even if it has changed nothing. */
  isUsed = false;
  readonly #host: GatewayHost;
  readonly #pages = new Map<string, Page>();
  readonly #due = new Set<string>();
  #stopAlarm: Dispose | undefined;

  constructor(host: GatewayHost) {
    this.#host = host;
  }

  all(device: string): Outputs {
    const stored = this.#host.row(device)?.outputs;
    const page = this.#pages.get(device);
    if (page === undefined) return stored ?? NONE;
    if (stored !== undefined && stored !== page.stored) page.outputs = mergeOutputs(page.outputs, stored);
    page.stored = stored;
    return page.outputs;
  }

  get(device: string, state: string): Output {
    return outputIn(this.all(device), state);
  }

  change(device: string, state: string, edit: (output: Output, nowMs: number) => Output): Output {
    this.isUsed = true;
    const outputs = this.all(device);
    const before = outputIn(outputs, state);
    const after = edit(before, Math.floor(this.#host.clock.wallMs()));
    if (after === before) return after;
    const changed: Output = {
      decisions: after.decisions.filter((one) => !before.decisions.includes(one)),
      seen: after.seen === before.seen ? undefined : after.seen,
      doubt: after.doubt === before.doubt ? undefined : after.doubt,
    };
    // Refusing the change could keep an interlock from acting, so a broken invariant is only reported.
    for (const broken of changed.decisions.flatMap((one) => brokenInvariantOf(one) ?? []))
      reportError(this.#host.monitor, "outputs", new Error(`${state} of ${device} breaks a rule: ${broken}`));
    this.#pages.set(device, {
      outputs: { ...outputs, [state]: after },
      stored: this.#host.row(device)?.outputs,
      unwritten: mergeOutputs(this.#pages.get(device)?.unwritten, { [state]: changed }),
      offset: -1,
    });
    this.reserve?.changed();
    if (changed.doubt?.reason !== undefined) this.onDoubt();
    return after;
  }

  /** Returns the offset up to which the log has the device's changes, or undefined if it refuses them. */
  write(device: string): number | undefined {
    const page = this.#pages.get(device);
    if (page?.unwritten === undefined) return page?.offset ?? -1;
    const edit = { outputs: page.unwritten };
    const offset = unlessFull(() => this.#host.appender.append({ type: "edit", edit }, { device }));
    if (offset === undefined) return undefined;
    page.offset = offset;
    page.unwritten = undefined;
    return page.offset;
  }

  /** Returns the outputs of the devices whose rows may lack a change. */
  unapplied(): readonly (readonly [device: string, outputs: Outputs])[] {
    return Array.from(this.#pages, ([device, { outputs }]) => [device, outputs]);
  }

  /** Writes in a later turn, so that a message to the device leaves first. */
  writeSoon(device: string): void {
    if (this.#pages.get(device)?.unwritten === undefined) return;
    this.#due.add(device);
    this.#stopAlarm ??= this.#host.clock.alarm(0, () => this.flush());
  }

  flush(): void {
    this.#stopAlarm?.();
    this.#stopAlarm = undefined;
    try {
      for (const device of this.#due) this.write(device);
    } catch (error) {
      reportError(this.#host.monitor, "outputs", error);
    }
    this.#due.clear();
  }

  /** Writes what the log has refused so far, and forgets what the rows have. */
  tick(): void {
    for (const device of this.#pages.keys())
      if ((this.write(device) ?? Number.POSITIVE_INFINITY) <= this.#host.projection.applied)
        this.#pages.delete(device);
  }
}
