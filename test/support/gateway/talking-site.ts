/** A site of three nodes whose devices talk on their own, for as many virtual days as a test likes. */

import type { Gateway } from "../../../host/gateway/assembly/gateway.ts";
import { decodeFrame } from "../../../host/gateway/data/copies/frames.ts";
import type { Resolution } from "../../../host/store/history/history.ts";
import type { DeviceModel } from "./device-model.ts";
import { SiteRig } from "./site-rig.ts";

export const NODES = ["attic", "barn", "cellar"] as const;
export const METRICS = ["temperature", "humidity", "light"] as const;

export class TalkingSite extends SiteRig {
  readonly devices = new Map<string, DeviceModel>();
  /** Messages that each device has made. */
  readonly said = new Map<string, number>();
  readonly silent = new Set<string>();
  readonly #everyMs: number;

  constructor({ seed = 1, logBytesMax, everyMs }: { seed?: number; logBytesMax: number; everyMs: number }) {
    super(seed, NODES, { logBytesMax, silenceMs: 60_000 + 3 * everyMs });
    this.#everyMs = everyMs;
    this.#talk();
  }

  #talk(): void {
    for (const [id, device] of this.devices) {
      if (this.silent.has(id)) continue;
      const count = this.said.get(id) ?? 0;
      if (!device.open) device.hello();
      else if (device.held > 0) device.resend();
      device.telemetry([count, count % 100, (count % 7) / 4], { areMetrics: true });
      this.said.set(id, count + 1);
      device.produced.length = 0;
      device.received.length = 0;
    }
    this.world.clock.alarm(this.#everyMs, () => this.#talk());
  }

  pass(ms: number): Promise<void> {
    return this.world.clock.advance(ms);
  }

  gateway(name: string): Gateway {
    return this.node(name).gateway as Gateway;
  }

  async add(id: string, node: string): Promise<DeviceModel> {
    const device = await this.world.device(id, { metrics: METRICS.map((name) => ({ name, unit: "1" })) });
    await this.give([id], node);
    await this.pass(50);
    device.connect();
    this.devices.set(id, device);
    return device;
  }

  give(ids: readonly string[], node: string): Promise<void> {
    return this.world.settle(this.table.give(ids, node));
  }

  /** Counts from now on what the node is sent. */
  watch(name: string): { bytes: number; statePages: number; stateBytes: number; questions: number } {
    const { number } = this.node(name);
    const seen = { bytes: 0, statePages: 0, stateBytes: 0, questions: 0 };
    this.network.observer = {
      sent: (_, to, message) => {
        if (to !== number) return;
        seen.bytes += message.length;
        const kind = decodeFrame(message)?.kind;
        if (kind === "pullDigests") seen.questions += 1;
        if (kind !== "state") return;
        seen.statePages += 1;
        seen.stateBytes += message.length;
      },
      delivered: () => undefined,
    };
    return seen;
  }

  /** Some other node says that this one lacks records, or history. */
  lacks(name: string, what: "log" | "history"): boolean {
    const views = this.boxes.flatMap(({ gateway }) => gateway?.info().shared?.copies ?? []);
    return views
      .filter(({ gateway }) => gateway === name)
      .some((view) => !view.isHeard || (what === "log" ? view.behindBytes > 0 : view.lacksHistory));
  }

  /** Nobody talks any more, and all has arrived. */
  async quiet(): Promise<void> {
    for (const id of this.devices.keys()) this.silent.add(id);
    await this.pass(5_000);
  }

  /** All points of a series, as a node answers. */
  chart(name: string, series: { device: string; metric: string; resolution: Resolution }) {
    const pages = [];
    for (let toMs: number | undefined = 8e15; toMs !== undefined;) {
      const page = this.gateway(name).historyPage({ ...series, fromMs: 0, toMs, limit: 10_000 });
      pages.unshift(page.points);
      toMs = page.olderMs;
    }
    return pages.flat();
  }

  /** Series in which a node differs from another, or lacks what a device said. */
  differences(name: string, other: string): string[] {
    const found: string[] = [];
    for (const [device, said] of this.said)
      for (const metric of METRICS)
        for (const resolution of ["raw", "minute", "hour"] as const) {
          const [own = [], theirs] = [name, other].map((node) =>
            this.chart(node, { device, metric, resolution }),
          );
          const counted = own.reduce((sum, { count = 1 }) => sum + count, 0);
          if (JSON.stringify(own) !== JSON.stringify(theirs) || (resolution === "hour" && counted !== said))
            found.push(`${device} ${metric} ${resolution}: ${counted} of ${said}`);
        }
    return found;
  }

  /** Devices of which the forwarder's receiver has not each reading once. */
  misforwarded(): string[] {
    return [...this.said].flatMap(([id, said]) => {
      const values = (this.receiver.delivered.get(id) ?? []).filter((_, at) => at % METRICS.length === 0);
      return values.length === said && new Set(values).size === said
        ? []
        : [`${id}: ${values.length} of ${said}`];
    });
  }
}
