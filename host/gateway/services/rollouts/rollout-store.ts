/** Reads and writes what records.ts draws. */
import { below, entriesOf, type Store } from "../../../cluster/records/store.ts";
import type { KeptRelease } from "../../../model/service/rollouts.ts";
import { LIST_KEY, parseList, type Report, type Rollout } from "./records.ts";

const PART_CHARS = 48_000;

export class RolloutStore {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Newest first. */
  async list(): Promise<readonly Rollout[]> {
    return parseList(await this.#store.get(LIST_KEY));
  }

  /** `change` is called again when another box came between. */
  async changeList(
    change: (list: readonly Rollout[]) => Promise<readonly Rollout[]>,
  ): Promise<readonly Rollout[]> {
    for (;;) {
      const before = await this.#store.get(LIST_KEY);
      const list = await change(parseList(before));
      const after = JSON.stringify(list);
      if (after === before || (await this.#store.swap(LIST_KEY, before, after))) return list;
    }
  }

  async devices({ plan }: Rollout): Promise<readonly string[]> {
    return (await this.#joined(`plan/${plan}/`)).split(",");
  }
  putPlan(plan: string, devices: readonly string[]): Promise<void> {
    return this.#putParts(`plan/${plan}/`, devices.join(","));
  }

  async reports({ id }: Rollout): Promise<Map<string, Report>> {
    return new Map((await this.#all(`report/${id}/`)).map(([device, text]) => [device, JSON.parse(text)]));
  }
  /** False where the device's next box has written first. */
  swapReport(
    { id }: Rollout,
    device: string,
    { was, is }: { was: Report | undefined; is: Report },
  ): Promise<boolean> {
    return this.#store.swap(`rollouts/report/${id}/${device}`, JSON.stringify(was), JSON.stringify(is));
  }
  async removeRollout({ id, plan }: Rollout): Promise<void> {
    await this.#removeAll(`report/${id}/`);
    await this.#removeAll(`plan/${plan}/`);
  }

  /** Newest first. */
  async releases(): Promise<KeptRelease[]> {
    const all = (await this.#all("release/")).map(([, text]): KeptRelease => JSON.parse(text));
    return all.sort((a, b) => b.sequence - a.sequence);
  }
  async file(id: string): Promise<Uint8Array> {
    return Uint8Array.from(atob(await this.#joined(`file/${id}/`)), (char) => char.charCodeAt(0));
  }
  async putRelease(release: KeptRelease, file: Uint8Array): Promise<void> {
    await this.#putParts(
      `file/${release.id}/`,
      btoa(Array.from(file, (byte) => String.fromCharCode(byte)).join("")),
    );
    await this.#store.swap(`rollouts/release/${release.id}`, undefined, JSON.stringify(release));
  }
  async removeRelease(id: string): Promise<void> {
    const key = `rollouts/release/${id}`;
    await this.#store.swap(key, await this.#store.get(key), undefined);
    await this.#removeAll(`file/${id}/`);
  }

  async #all(folder: string): Promise<(readonly [name: string, value: string])[]> {
    const prefix = `rollouts/${folder}`;
    const all: (readonly [string, string])[] = [];
    for await (const [key, value] of entriesOf(this.#store, below(prefix)))
      all.push([key.slice(prefix.length), value]);
    return all;
  }

  async #joined(folder: string): Promise<string> {
    return (await this.#all(folder)).map(([, part]) => part).join("");
  }

  async #putParts(folder: string, text: string): Promise<void> {
    for (let at = 0; at < text.length; at += PART_CHARS)
      await this.#store.swap(
        `rollouts/${folder}${String(at).padStart(9, "0")}`,
        undefined,
        text.slice(at, at + PART_CHARS),
      );
  }

  async #removeAll(folder: string): Promise<void> {
    for (const [name, value] of await this.#all(folder))
      await this.#store.swap(`rollouts/${folder}${name}`, value, undefined);
  }
}
