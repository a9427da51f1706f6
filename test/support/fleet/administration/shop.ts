/** A simulated site with real gateways, and a third-party freezer that notes what it is told. */
import type { MqttDevice } from "../../../../host/simulation/tools/site/devices/mqtt-device.ts";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import type { World } from "../../../../host/simulation/tools/site/world.ts";

const STATES = ["target", "mode"];
const SETTINGS = {
  forward: { preset: "fleet", url: "mqtt://office.invalid", requests: "operator", acceptRules: true },
  plain: {
    rules: [
      {
        family: "s",
        topic: "s/{device}",
        fields: [{ path: "n", metric: "n" }, ...STATES.map((state) => ({ path: state, state }))],
      },
    ],
    controls: STATES.map((state) => ({
      family: "s",
      state,
      topic: `s/{device}/set/${state}`,
      payload: "{value}",
    })),
  },
  alerts: { rules: [{ name: "Thawing", state: "target", equals: 999, forSeconds: 20 }] },
};

export interface ShopOptions {
  readonly nodes?: number;
  /** It has an alert that never ends. */
  readonly isWet?: boolean;
}

export class Shop {
  readonly site: SimulatedSite;
  /** The names that it has used at the broker. Its gateways keep the first, and the office translates. */
  readonly names: string[];
  readonly state: Record<string, number> = { target: 0, mode: 0 };
  /** The readings that the site has acknowledged. They count up. */
  readonly acknowledged: number[] = [];
  takes = (value: number): number => value;
  onOrder = (_state: string, _value: number): void => {};
  readonly #freezer: MqttDevice;

  constructor(world: World, name: string, { nodes = 1, isWet }: ShopOptions) {
    const rules = [...SETTINGS.alerts.rules, ...(isWet ? [{ name: "Wet", metric: "n", above: 0 }] : [])];
    this.names = [name];
    this.site = new SimulatedSite(world, {
      nodes,
      file: {
        text: JSON.stringify({ site: name, ...SETTINGS, alerts: { rules } }),
        source: "tardigrade.yaml",
      },
    });
    this.#freezer = this.site.addMqttDevice("freezer", {
      subscribe: "s/freezer/set/+",
      onConnect: () => this.set({}),
      onMessage: (topic, payload) => {
        const state = topic.split("/").at(-1) ?? "";
        this.onOrder(state, Number(payload));
        this.set({ [state]: this.takes(Number(payload)) });
      },
    });
    let count = 0;
    world.every("20s", () => {
      const n = ++count;
      this.#freezer.send("s/freezer", Buffer.from(JSON.stringify({ ...this.state, n })), {
        onAcknowledged: () => this.acknowledged.push(n),
      });
    });
  }

  get name(): string {
    return this.names.at(-1) ?? "";
  }

  /** The limit of the fleet's rule. */
  get limit(): number | undefined {
    return this.site.gateway.rules().rules.find(({ tag }) => tag === "cold")?.above;
  }

  async open(): Promise<void> {
    await this.site.open();
    await this.site.world.until(() => this.site.gateway.device("s-freezer") !== undefined);
    await this.site.world.clock.finish(this.site.gateway.note("s-freezer", { tags: ["cold"] }));
  }

  set(changes: Record<string, number>): void {
    this.#freezer.publish("s/freezer", Object.assign(this.state, changes));
  }
}
