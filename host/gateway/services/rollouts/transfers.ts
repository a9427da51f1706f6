/** What travels to each board of a rollout. Boards that run the same image share the work, as do plan and rollout. */
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { KeptRelease, ReleaseTools } from "../../../model/service/rollouts.ts";
import { type Note, runs } from "./plan/unit.ts";
import type { RolloutStore } from "./rollout-store.ts";

/** Beyond this, the transfer that was used least recently is prepared again when it is needed. */
const TRANSFERS_MAX = 16;
/** Releases with the name and version of a flashed app, whose images are compared with it. */
const NAMESAKES_MAX = 3;

export interface Receiver {
  readonly unit: Pick<DeviceSummary, "id" | "board" | "app" | "version" | "firmware" | "revision">;
  readonly revision: string | undefined;
}

export class Transfers {
  readonly #store: RolloutStore;
  readonly #tools: ReleaseTools;
  readonly #prepared = new Map<string, Promise<PreparedUpdate>>();

  constructor(store: RolloutStore, tools: ReleaseTools) {
    this.#store = store;
    this.#tools = tools;
  }

  prepare(release: string, receiver: Receiver): Promise<PreparedUpdate> {
    const key = `${release} ${kindOf(receiver)}`;
    const update = this.#prepared.get(key) ?? this.#prepare(release, receiver);
    this.#prepared.delete(key);
    this.#prepared.set(key, update);
    for (const old of [...this.#prepared.keys()].slice(0, -TRANSFERS_MAX)) this.#prepared.delete(old);
    update.catch(() => this.#prepared.delete(key));
    return update;
  }

  /** Returns the plan's note for each receiver. Only the most common kinds of boards are worked out ahead. */
  async notes(
    release: string,
    receivers: readonly Receiver[],
  ): Promise<{ unit: Receiver["unit"]; notes: Note[] }[]> {
    const kinds = [...Map.groupBy(receivers, kindOf).values()].sort((a, b) => b.length - a.length);
    const noted = kinds.map(async (same, rank) => {
      const text =
        rank < TRANSFERS_MAX
          ? textOf(await this.prepare(release, same[0] as Receiver), same[0] as Receiver)
          : "The devices run many different images. Plan the update for one of these to see its bytes.";
      return same.map(({ unit }) => ({ unit, notes: [{ kind: "transfer" as const, text }] }));
    });
    return (await Promise.all(noted)).flat();
  }

  /** Frees the images. */
  clear(): void {
    this.#prepared.clear();
  }

  async #prepare(release: string, { unit, revision }: Receiver): Promise<PreparedUpdate> {
    const file = await this.#store.file(release);
    const image = unit.firmware?.image;
    if (image === undefined) return this.#tools.prepare(file, unit.board, revision);
    const mayRun = (one: KeptRelease): boolean =>
      unit.firmware?.sequence === 0 ? one.name === unit.app && one.version === unit.version : runs(unit, one);
    // An app that was flashed outside the slots is nothing that the board can copy from.
    const known = image.appCrc === 0 ? [] : (await this.#store.releases()).filter(mayRun);
    const files = await Promise.all(known.slice(0, NAMESAKES_MAX).map(({ id }) => this.#store.file(id)));
    return this.#tools.prepare(file, unit.board, revision, { image, revision: unit.revision, files });
  }
}

function kindOf({ unit: { board, firmware }, revision }: Receiver): string {
  return [board, revision, firmware?.sequence, firmware?.image?.baseCrc, firmware?.image?.appCrc].join(" ");
}

function textOf({ manifest, image, packing }: PreparedUpdate, { unit }: Receiver): string {
  const bytes = (count: number): string => `${(manifest.length + count).toLocaleString("en-US")} bytes`;
  if (packing === undefined)
    return `At most ${bytes(image.length)} go to each board, because its base is too old to unpack them.`;
  return packing.from === undefined
    ? `${bytes(packing.bytes)} go to each board. That is the compressed image, because no stored release has the image that the board runs.`
    : `${bytes(packing.bytes)} go to each board. That is the difference from ${unit.app} ${unit.version}.`;
}
