/**
 * Somebody who changes desired shadows all the time, at whichever gateway serves the board, and knows what
 * must come of it: all gateways agree, the board has it, and no change that was acknowledged vanishes in
 * silence.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { contentOf, NO_KEYS } from "../../../gateway/data/state/desired-keys.ts";
import type { GatewayHost } from "../../../gateway/feature-api/feature.ts";
import type { Clock } from "../../../io/seams.ts";
import type { ShadowView } from "../../../model/service/shadows.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import type { SiteBoard } from "./site-board.ts";

const PAUSE_MS_MAX = 1_200;
/** Names that no app has: the world does not know which values would be safe for its own. */
const KEYS = ["worldA", "worldB", "worldC", "worldD"] as const;

interface Write {
  readonly device: string;
  readonly key: string;
  readonly gateway: string;
  /** No two are the same; undefined for a removal. */
  readonly value: number | undefined;
  isAcknowledged: boolean;
  /** A later write knew it. */
  isReplaced: boolean;
}

export interface ShadowWriterOptions {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly gateways: readonly SimulatedNode[];
  readonly boards: readonly SiteBoard[];
  readonly note: (what: string) => void;
}

export class ShadowWriter {
  readonly #options: ShadowWriterOptions;
  readonly #writes: Write[] = [];
  /** Devices that were written to at a restored gateway that ran alone. There a whole shadow replaces another. */
  readonly #whole = new Set<string>();
  readonly #conflicts = new Set<string>();
  #isStopped = false;

  constructor(options: ShadowWriterOptions) {
    this.#options = options;
  }

  get changes(): number {
    return this.#writes.filter(({ isAcknowledged }) => isAcknowledged).length;
  }
  get conflicts(): number {
    return this.#conflicts.size;
  }

  start(): void {
    const { clock, random, boards, gateways } = this.#options;
    clock.alarm(random.unit() * PAUSE_MS_MAX, () => {
      if (this.#isStopped) return;
      // Mostly one board, so that changes meet.
      const { id } = boards[random.chance(0.7) ? 0 : random.below(boards.length)] as SiteBoard;
      for (const { name, host } of gateways)
        if (host?.row(id) !== undefined && host.ownership.serves(id)) this.#write(id, name, host);
      this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** What is not yet as it must be in the end. */
  unsettled(): string | undefined {
    for (const { id, ledger } of this.#options.boards) {
      const writes = this.#writes.filter(({ device }) => device === id);
      if (writes.length === 0) continue;
      const hosts = this.#options.gateways.map(({ host }) =>
        host?.row(id) === undefined ? undefined : host,
      );
      const views = hosts.map((host) => host && this.#view(host, id));
      const [view] = views;
      const texts = new Set(views.map((one) => JSON.stringify([one?.version, one?.desired, one?.conflicts])));
      if (view === undefined || texts.size > 1)
        return `the shadows of ${id} differed: ${[...texts].join(" ")}`;
      if (view.version > 0 && !hasAll(ledger.desired?.entries, view.desired))
        return `${id} had version ${ledger.desired?.version} of its shadow, not ${[...texts]}`;
      if (this.#whole.has(id)) continue;
      const lost = writes.find(
        (write) =>
          write.isAcknowledged && !write.isReplaced && !valuesOf(view, write.key).includes(write.value),
      );
      if (lost !== undefined) return `${lost.key}=${lost.value} of ${id} was neither desired nor a conflict`;
    }
    return undefined;
  }

  #write(device: string, gateway: string, host: GatewayHost): void {
    const { random, note } = this.#options;
    const key = KEYS[random.below(KEYS.length)] as string;
    const value = random.chance(0.15) ? undefined : this.#writes.length;
    // What has just come from the other side is known a moment before it is desired.
    const merged = contentOf(host.row(device)?.replica ?? NO_KEYS).entries[key];
    const known = [...valuesOf(this.#view(host, device), key), merged];
    for (const before of this.#writes)
      if (before.device === device && before.key === key)
        before.isReplaced ||= before.gateway === gateway || known.includes(before.value);
    if (host.copies === undefined) this.#whole.add(device);
    const write: Write = { device, key, gateway, value, isAcknowledged: false, isReplaced: false };
    this.#writes.push(write);
    note(`shadow: ${device} ${key}=${value ?? ""} at ${gateway}`);
    host.queries.setDesired(device, { [key]: value ?? null }).then(
      () => {
        write.isAcknowledged = true;
      },
      // Its disk is full, or it is ending: the change may count or not.
      () => undefined,
    );
  }

  #view(host: GatewayHost, device: string): ShadowView {
    const view = host.queries.shadow(device);
    for (const conflict of view.conflicts ?? []) this.#conflicts.add(JSON.stringify(conflict));
    return view;
  }
}

function valuesOf({ desired, conflicts = [] }: ShadowView, key: string): readonly (Value | undefined)[] {
  const { writes = [] } = conflicts.find((conflict) => conflict.key === key) ?? {};
  return [desired[key], ...writes.map(({ value }) => value)];
}

function hasAll(
  entries: readonly { readonly key: string; readonly value: Value }[] | undefined,
  desired: ShadowView["desired"],
): boolean {
  return Object.entries(desired).every(([key, value]) =>
    entries?.some((one) => one.key === key && one.value === value),
  );
}
