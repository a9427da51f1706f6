/** Reads and writes what records.ts draws. */

import { base64Of, bytesOfBase64 } from "../../../../protocols/bytes.ts";
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { below, pagesOf, type Store } from "../../../cluster/records/store.ts";
import { isOpen, type KeptRelease } from "../../../model/service/rollouts.ts";
import { LIST_KEY, type PlanNotes, parseList, type Report, type Rollout } from "./records.ts";

const PART_CHARS = 48_000;

interface ParsedReport {
  readonly text: string;
  readonly report: Report;
}

export class RolloutStore {
  readonly #store: Store;
  /** The reports of open rollouts, by rollout and device. A round reads all of them, and few have changed. */
  readonly #parsed = new Map<number, Map<string, ParsedReport>>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Newest first. */
  async list(): Promise<readonly Rollout[]> {
    const list = parseList(await this.#store.get(LIST_KEY));
    for (const id of this.#parsed.keys())
      if (!list.some((one) => one.id === id && isOpen(one))) this.#parsed.delete(id);
    return list;
  }

  /** `change` is called again when another node came between. What the new list no longer names is removed. */
  async changeList(
    change: (list: readonly Rollout[]) => Promise<readonly Rollout[]>,
  ): Promise<readonly Rollout[]> {
    for (;;) {
      const before = await this.#store.get(LIST_KEY);
      const former = parseList(before);
      const list = await change(former);
      const after = JSON.stringify(list);
      if (after === before) return list;
      if (!(await this.#store.swap(LIST_KEY, before, after))) continue;
      // Thousands of writes, for which nobody should wait; what a crash leaves of them does no harm.
      this.#removeUnnamed(former, list).catch(ignoring(OUTAGES, DISK_FAILURES));
      return list;
    }
  }

  async devices({ plan }: Rollout): Promise<readonly string[]> {
    return (await this.#joined(`plan/${plan}/`)).split(",").filter(Boolean);
  }
  putPlan(plan: string, devices: readonly string[]): Promise<void> {
    return this.#putParts(`plan/${plan}/`, devices.join(","));
  }

  async notes({ notes }: Rollout): Promise<PlanNotes> {
    const text = notes === undefined ? "" : await this.#joined(`notes/${notes}/`);
    return text === "" ? { leftOut: [], revisions: [] } : JSON.parse(text);
  }
  /** Resolves with the field by which the rollout names them. */
  async putNotes(name: string, notes: PlanNotes): Promise<Pick<Rollout, "notes">> {
    if (notes.leftOut.length + notes.revisions.length === 0) return {};
    // A part is measured in characters, so each must take one byte.
    const escaped = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
    await this.#putParts(`notes/${name}/`, JSON.stringify(notes).replace(/[^ -~]/g, escaped));
    return { notes: name };
  }

  async reports({ id }: Rollout): Promise<Map<string, Report>> {
    const texts = await this.#all(`report/${id}/`);
    const parsed = this.#parsed.getOrInsertComputed(id, () => new Map());
    const reports = new Map<string, Report>();
    for (const [device, text] of texts) {
      if (parsed.get(device)?.text !== text) parsed.set(device, { text, report: JSON.parse(text) });
      reports.set(device, (parsed.get(device) as ParsedReport).report);
    }
    return reports;
  }
  /** False where the device's next node has written first. */
  swapReport(
    { id }: Rollout,
    device: string,
    { was, is }: { was: Report | undefined; is: Report },
  ): Promise<boolean> {
    return this.#store.swap(`rollouts/report/${id}/${device}`, JSON.stringify(was), JSON.stringify(is));
  }

  /** Newest first. */
  async releases(): Promise<KeptRelease[]> {
    const all = (await this.#all("release/")).map(([, text]): KeptRelease => JSON.parse(text));
    return all.sort((a, b) => b.sequence - a.sequence);
  }
  async file(id: string): Promise<Uint8Array> {
    return bytesOfBase64(await this.#joined(`file/${id}/`));
  }
  async putRelease(release: KeptRelease, file: Uint8Array): Promise<void> {
    await this.#putParts(`file/${release.id}/`, base64Of(file));
    await this.#store.swap(`rollouts/release/${release.id}`, undefined, JSON.stringify(release));
  }
  async removeRelease(id: string): Promise<void> {
    const key = `rollouts/release/${id}`;
    await this.#store.swap(key, await this.#store.get(key), undefined);
    await this.#removeAll(`file/${id}/`);
  }

  async #removeUnnamed(former: readonly Rollout[], list: readonly Rollout[]): Promise<void> {
    for (const { id, plan, notes } of former) {
      if (!list.some((one) => one.id === id)) {
        await this.#removeAll(`report/${id}/`);
        if (notes !== undefined) await this.#removeAll(`notes/${notes}/`);
      }
      if (!list.some((one) => one.plan === plan)) await this.#removeAll(`plan/${plan}/`);
    }
  }

  async #all(folder: string): Promise<(readonly [name: string, value: string])[]> {
    const prefix = `rollouts/${folder}`;
    const all: (readonly [string, string])[] = [];
    for await (const page of pagesOf(this.#store, below(prefix)))
      for (const [key, value] of page) all.push([key.slice(prefix.length), value]);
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
