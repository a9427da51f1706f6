/** Plays a story through one version in simulated time, and writes down what a user would have seen. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Gateway } from "../../../host/exports/gateway.ts";
import { checkedRules } from "../../../host/gateway/services/fleet-rules/index.ts";
import type { Broker } from "../../../host/io/seams.ts";
import { SimulatedBroker } from "../../../host/simulation/machine/broker.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { SimulatedState } from "../../../host/simulation/machine/state.ts";
import { ProcessClock, SparseHeartbeats } from "../../../host/simulation/tools/site/heartbeats.ts";
import { MINUTE, START_MS } from "./cast.ts";
import { announceBridge, createDevice, type Device, type Surroundings } from "./devices.ts";
import { playImports } from "./imports.ts";
import type { Entry } from "./settings.ts";
import { GATEWAY, type Step, type Story } from "./story.ts";
import { Recorder, type Trace } from "./trace.ts";
import type { Version } from "./version.ts";

/** A device connects this long after it and the gateway have power. */
const CONNECT_MS = 5000;
/** While a start waits for a module to load, the clock moves by a millisecond in so many real ones. */
const TURNS_PER_MS = 1000;

export async function play(story: Story, version: Version): Promise<Trace> {
  return story.imports ? playImports(story.imports, version.readFile) : new Player(story, version).play();
}

class Player {
  readonly #story: Story;
  readonly #version: Version;
  readonly #clock = new SimulatedClock({ wallMs: START_MS, isPure: true });
  readonly #broker = new SimulatedBroker({ clock: this.#clock, latencyMs: 5 });
  readonly #recorder = new Recorder(this.#clock);
  /** Slows an idle gateway's polling, as the simulator does. A day would otherwise take minutes. */
  readonly #heartbeats: SparseHeartbeats;
  readonly #random: SeededRandom;
  readonly #disk: SimulatedDisk;
  readonly #state: SimulatedState;
  readonly #around: Surroundings;
  readonly #devices = new Map<string, Device>();
  readonly #connected = new Set<string>();
  /** Outages may overlap, so each device has the number of those that last. */
  readonly #outages = new Map<string, number>();
  #boots = 1;
  #process: { readonly gateway: Gateway; end(): void } | undefined;

  constructor(story: Story, version: Version) {
    this.#story = story;
    this.#version = version;
    this.#heartbeats = new SparseHeartbeats(this.#clock);
    this.#random = seededRandom(story.seed).fork("gateway");
    const parts = { clock: this.#clock, random: this.#random.fork("disk") };
    this.#disk = new SimulatedDisk(parts);
    this.#state = new SimulatedState(parts);
    const client = this.#broker.connect({ clientId: "devices" });
    this.#around = {
      clock: this.#clock,
      broker: {
        subscribe: (filter, handler) => client.subscribe(filter, handler),
        publish: (...message) => this.#process && client.publish(...message),
      },
      acted: (device, what) => this.#recorder.add("action", device, "command", what),
    };
    void client.subscribe("siren/set", () => this.#around.acted("siren", "ON"));
    for (const id of story.devices)
      this.#devices.set(id, createDevice(id, story.restoring.includes(id), this.#around));
  }

  async play(): Promise<Trace> {
    await this.#start();
    for (const step of this.#story.steps) {
      await this.#clock.advance(Math.max(0, step.atMs - this.#clock.monotonicMs()));
      await this.#take(step);
    }
    await this.#clock.advance(this.#story.lengthMs - this.#clock.monotonicMs());
    const gateway = this.#process?.gateway as Gateway;
    this.#recorder.ask(gateway);
    // A fault of this player would hit both versions alike, and so look like agreement.
    const internal = gateway.errors().find(({ code }) => code === "INTERNAL");
    if (internal) throw new Error(`The gateway had an internal error: ${internal.last[0]?.message}`);
    const unknown = this.#story.devices.find((id) => gateway.device(id) === undefined);
    if (unknown) throw new Error(`The gateway has never heard of the device ${unknown}.`);
    this.#process?.end();
    return this.#recorder.entries;
  }

  async #take(step: Step): Promise<void> {
    const { device: id } = step;
    const device = this.#devices.get(id);
    const outages = this.#outages.get(id) ?? 0;
    switch (step.kind) {
      case "measure":
        return outages === 0 ? device?.measure?.(step.value, step.lateMs) : undefined;
      case "fleet rules":
        return this.#sendRules(id, step.rules);
      case "press":
        return outages === 0 ? device?.press?.() : undefined;
      case "desire":
        return void this.#process?.gateway
          .setDesired(id, step.values)
          .catch(({ code }) => this.#recorder.add("answer", id, "desired value", `refused with ${code}`));
      case "off":
        this.#outages.set(id, outages + 1);
        if (outages > 0) return;
        if (id === GATEWAY) return this.#kill(step.keepsPower === true);
        device?.losePower();
        return this.#disconnect(id);
      case "on":
        this.#outages.set(id, outages - 1);
        if (outages > 1) return;
        return id === GATEWAY ? this.#start() : this.#connectSoon([id]);
    }
  }

  /** A failure rejects unhandled, and so ends the comparison. */
  #sendRules(device: string, rules: readonly Entry[]): void {
    const gateway = this.#process?.gateway as Gateway;
    void gateway
      .note(device, { addTags: ["cold"] })
      .then(() => gateway.setFleetRules("cold", checkedRules([...rules])));
  }

  #disconnect(id: string): void {
    if (this.#connected.delete(id)) this.#devices.get(id)?.disconnect();
  }

  #connectSoon(ids: readonly string[]): void {
    this.#clock.alarm(CONNECT_MS, () => {
      for (const id of ids) {
        if (this.#process === undefined || this.#outages.get(id) || this.#connected.has(id)) continue;
        this.#connected.add(id);
        this.#devices.get(id)?.connect();
      }
    });
  }

  async #start(): Promise<void> {
    this.#heartbeats.wake(MINUTE);
    const clock = new ProcessClock(this.#clock, this.#heartbeats);
    const client = this.#broker.connect({ clientId: GATEWAY });
    let isAlive = true;
    const broker: Broker = {
      publish: (...message) => client.publish(...message),
      onState: (listener) => client.onState(listener),
      close: () => client.close(),
      // Third-party devices publish at QoS 0, so they wait for no acknowledgement.
      subscribe: (filter, handler) =>
        client.subscribe(
          filter,
          ({ topic, payload, retain }) =>
            isAlive && handler({ topic, payload, retain, isPatient: !topic.startsWith("tardi/") }),
        ),
    };
    const open = await this.#version.prepare(this.#story.settings, {
      clock,
      broker,
      bootId: `boot ${this.#boots}`,
      disk: this.#disk.mount(),
      state: this.#state.mount(),
      random: this.#random.fork(`start at ${this.#clock.monotonicMs()}`),
      onFatal: (error) => isAlive && this.#recorder.add("answer", GATEWAY, "failure", error.message),
    });
    const gateway = await this.#finish(open());
    const end = (): void => {
      isAlive = false;
      clock.end();
      void client.close();
    };
    this.#process = { gateway, end };
    gateway.events(({ type }) => isAlive && type === "alert" && this.#recorder.lookAtAlerts(gateway));
    this.#recorder.lookAtAlerts(gateway);
    announceBridge(this.#around);
    this.#connectSoon(this.#story.devices);
  }

  #kill(keepsPower: boolean): void {
    if (!keepsPower) this.#boots += 1;
    this.#process?.end();
    this.#process = undefined;
    this.#disk.powerCut();
    this.#state.crash(false);
    this.#recorder.notePowerCut();
    for (const id of this.#story.devices) this.#disconnect(id);
  }

  async #finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    work.then(done, done);
    for (let turn = 1; !isDone; turn += 1) {
      await sleep(1);
      await this.#clock.advance(turn % TURNS_PER_MS === 0 ? 1 : 0);
    }
    return work;
  }
}
