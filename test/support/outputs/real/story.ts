/**
 * Plays rounds of faults on a real site, in real time. In each round a fault begins, the world changes, and the
 * fault ends. The ledger knows only the contacts, the floor, the room and what people have asked for. It does not
 * read the gateway's opinion of an output.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { AlertView } from "../../../../host/model/service/alerts.ts";
import type { SeededRandom } from "../../../../host/simulation/machine/random.ts";
import { IDS, type Output, type RealSite } from "./site.ts";

/** An output may be wrong for this long after a fault has ended. Then an alert must name it. */
const WRONG_MS_MAX = 90_000;
/** A notification about an event is true for this long afterwards. One about a condition must hold now. */
const EVENT_MS = 120_000;
const NOW_MS = 15_000;
const OUTPUTS = Object.keys(IDS) as Output[];

export class Story {
  readonly lines: string[] = [];
  readonly unnamed: string[] = [];
  readonly falseNotifications: string[] = [];
  readonly counts = { rounds: 0, named: 0, notifications: 0, longestWrongSeconds: 0 };
  readonly #site: RealSite;
  readonly #random: SeededRandom;
  readonly #wanted = { pump: true, freezer: true };
  /** When each fact was last true. */
  readonly #factsMs = new Map<string, number>();
  readonly #startMs = performance.now();
  #fault = "";

  constructor(site: RealSite, random: SeededRandom) {
    this.#site = site;
    this.#random = random;
    site.onNotification((alert) => {
      const text = `${alert.code} ${alert.summary}`;
      this.#say(`notification: ${text}`);
      this.counts.notifications += 1;
      this.#watch();
      if (!this.#isTrue(alert)) this.falseNotifications.push(text);
    });
  }

  async play(forMs: number): Promise<void> {
    const watching = setInterval(() => this.#watch(), 200);
    const measuring = setInterval(() => this.#site.bridge.report("room"), 20_000);
    try {
      for (const output of ["pump", "freezer"] as const) await this.#site.set(output, true);
      await this.#settle();
      while (performance.now() - this.#startMs < forMs && this.unnamed.length === 0) await this.#round();
    } finally {
      clearInterval(watching);
      clearInterval(measuring);
    }
  }

  async #round(): Promise<void> {
    const site = this.#site;
    this.counts.rounds += 1;
    const output = this.#pick(["pump", "freezer"] as const);
    this.#wanted[output] = this.#random.chance(0.75);
    this.#say(`a person sets the ${output} to ${this.#wanted[output]}`);
    await site.set(output, this.#wanted[output]);
    await this.#settle();
    const node = this.#random.below(site.nodeCount);
    const client = this.#pick(site.clients);
    const crash = (signal: NodeJS.Signals) => async () => {
      await site.stop(node, signal);
      await this.#meanwhile();
      await site.start(node);
    };
    const faults = {
      "gateway is killed": crash("SIGKILL"),
      "gateway is stopped": crash("SIGTERM"),
      "broker restarts": async () => {
        site.link.hold();
        await site.broker.restart(undefined, () => this.#meanwhile());
        await sleep(this.#random.below(5000));
        site.link.release();
      },
      "device loses its network": async () => {
        client.leave();
        await this.#meanwhile();
        if (!client.hasNetwork) client.join();
      },
    };
    const [name, fault] = this.#pick(Object.entries(faults));
    this.#say(`the ${name} (node ${node}, ${client.constructor.name})`);
    this.#fault = name.split(" ")[0] as string;
    await fault();
    this.#fault = "";
    this.#say("the fault ends");
    await this.#settle();
    await sleep(this.#random.below(10_000));
  }

  async #meanwhile(): Promise<void> {
    const { bridge, pump, heater } = this.#site;
    const cut = (client: typeof pump | typeof heater) => () => {
      client.leave();
      client.relay.isOn = false;
      client.join({ hasRestarted: true });
    };
    const changes = {
      "the floor changes": () => {
        bridge.isWet = !bridge.isWet;
        bridge.report("floor");
      },
      "the room changes": () => {
        bridge.temperature = bridge.temperature < 19 ? 22 : 15;
        bridge.report("room");
      },
      "power cut at the pump": cut(pump),
      "power cut at the heater": cut(heater),
      "power cut at the freezer": () => bridge.restartFreezer(),
    };
    for (let count = 1 + this.#random.below(2); count > 0; count -= 1) {
      await sleep(500 + this.#random.below(6000));
      const [name, change] = this.#pick(Object.entries(changes));
      this.#say(name);
      this.#factsMs.set(name, performance.now());
      change();
    }
    await sleep(500 + this.#random.below(6000));
  }

  /** Waits until every output is right and every device is back. */
  async #settle(): Promise<void> {
    const fromMs = performance.now();
    const isCalm = () => this.#wrong().length === 0 && this.#site.clients.every((one) => one.isConnected);
    while (!isCalm() && performance.now() - fromMs < WRONG_MS_MAX) await sleep(200);
    const seconds = Math.round((performance.now() - fromMs) / 1000);
    this.counts.longestWrongSeconds = Math.max(this.counts.longestWrongSeconds, seconds);
    const alerts = isCalm() ? [] : await this.#site.openAlerts();
    this.#say(`wrong after ${seconds} s: [${this.#wrong()}] ${alerts.map((one) => one.message).join(" | ")}`);
    for (const output of this.#wrong()) {
      const names = ({ code, devices, summary }: AlertView) =>
        devices?.includes(IDS[output]) ||
        (output === "pump" && code === "INPUT_UNCONFIRMED" && summary?.includes("interlock flood"));
      if (alerts.some(names)) this.counts.named += 1;
      else this.unnamed.push(output);
    }
  }

  #wrong(): Output[] {
    const { pump, heater, bridge } = this.#site;
    const isRight = {
      pump: pump.relay.isOn === (this.#wanted.pump && !bridge.isWet),
      heater: heater.relay.isOn === bridge.temperature < 19,
      freezer: bridge.relay.isOn === this.#wanted.freezer,
    };
    return OUTPUTS.filter((output) => !isRight[output]);
  }

  #watch(): void {
    const facts = [
      this.#fault,
      this.#site.bridge.isWet && "wet",
      ...this.#wrong().map((one) => `wrong ${one}`),
    ];
    for (const fact of facts) if (fact) this.#factsMs.set(fact, performance.now());
  }

  /** A notification of a kind that the ledger does not know counts as false. */
  #isTrue({ code, devices = [] }: AlertView): boolean {
    const { pump, heater, bridge } = this.#site;
    const was = (fact: string, withinMs: number) =>
      performance.now() - (this.#factsMs.get(fact) ?? Number.NEGATIVE_INFINITY) < withinMs;
    const outputs = OUTPUTS.filter((output) => devices.includes(IDS[output]));
    const clientOf = (id: string) => (id === IDS.pump ? pump : id === IDS.heater ? heater : bridge);
    if (code === "WATER_LEAK") return was("wet", EVENT_MS);
    if (code === "OUTPUT_OVERRULED") return was("wet", NOW_MS) || was("wrong pump", NOW_MS);
    if (code === "OUTPUT_DIFFERS") return outputs.every((one) => was(`wrong ${one}`, NOW_MS));
    if (code === "OUTPUT_UNCERTAIN") return outputs.every((one) => was(`power cut at the ${one}`, EVENT_MS));
    if (code === "DEVICE_SILENT")
      return devices.every((id) => performance.now() - clientOf(id).awayMs < NOW_MS);
    if (code === "BROKER_UNREACHABLE") return was("broker", NOW_MS);
    return false;
  }

  #pick<T>(all: readonly T[]): T {
    return all[this.#random.below(all.length)] as T;
  }

  #say(text: string): void {
    this.lines.push(`${((performance.now() - this.#startMs) / 1000).toFixed(1)} s: ${text}`);
  }
}
