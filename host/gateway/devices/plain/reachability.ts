/**
 * Finds the third-party devices that cannot be reached although they have left no last will: those behind a bridge
 * that is offline, and those that do not answer. It works from the stored devices, because after a restart of the
 * gateway, the dead ones are exactly those that it never hears.
 */
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { ProxyHost } from "../links/proxy-port.ts";

/** A device is silent when it has left so many questions unanswered, the last one for ANSWER_MS. */
const QUESTIONS = 3;
const ANSWER_MS = 5000;

interface Asked {
  /** By the monotonic clock. */
  readonly firstMs: number;
  count: number;
  isSilent: boolean;
}

export class Reachability {
  readonly #host: ProxyHost;
  /** The ids of each bridge's devices. */
  readonly #children = new Map<string, Set<string>>();
  /** The families whose stored devices are in there. */
  readonly #families = new Set<string>();
  readonly #asked = new Map<string, Asked>();
  readonly #alarms: NamedAlarms;

  constructor(host: ProxyHost) {
    this.#host = host;
    this.#alarms = new NamedAlarms(host.clock);
  }

  close(): void {
    this.#alarms.close();
  }

  moved(id: string, from: string | undefined, to: string): void {
    this.#children.get(from ?? "")?.delete(id);
    this.#children.set(to, (this.#children.get(to) ?? new Set()).add(id));
  }

  /** A device has said that it is online or offline. If it is a bridge, that holds for its devices too. */
  changed(family: string, id: string, isUp: boolean, unansweredMs?: number): void {
    const { known, knownOf, reachable } = this.#host;
    for (const stored of this.#families.has(family) ? [] : knownOf(family)) {
      const via = known(stored)?.model?.via;
      if (via !== undefined) this.moved(stored, undefined, via);
    }
    this.#families.add(family);
    const children = [...(this.#children.get(id) ?? [])].filter((child) => known(child)?.isRemoved === false);
    // Nothing can come from a bridge that is offline either, however long it usually stays away.
    for (const one of children.length === 0 ? [] : [id, ...children]) reachable?.(one, isUp, unansweredMs);
  }

  /** The device has been sent a question that it always answers. */
  asked(family: string, id: string): void {
    const { clock, reachable } = this.#host;
    const asked = this.#asked.get(id) ?? { firstMs: clock.monotonicMs(), count: 0, isSilent: false };
    this.#asked.set(id, asked);
    asked.count += 1;
    if (asked.count < QUESTIONS || asked.isSilent) return;
    this.#alarms.once(id, ANSWER_MS, () => {
      const unansweredMs = clock.monotonicMs() - asked.firstMs;
      asked.isSilent = true;
      reachable?.(id, false, unansweredMs);
      this.changed(family, id, false, unansweredMs);
    });
  }

  /** A message has come from the device, or through its bridge, just now. */
  heard(family: string, id: string | undefined): void {
    const asked = this.#asked.size > 0 && id !== undefined ? this.#asked.get(id) : undefined;
    if (id === undefined || asked === undefined) return;
    this.#asked.delete(id);
    this.#alarms.cancel(id);
    if (!asked.isSilent) return;
    this.#host.reachable?.(id, true);
    this.changed(family, id, true);
  }
}
