/** Plays one story on a simulated site, and shows the judge what can be seen from outside. */
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { World } from "../../../host/simulation/tools/site/world.ts";
import { messageOf } from "../../../protocols/error.ts";
import { addCast, type Cast, type Member, NAMES } from "./cast.ts";
import { Judge, TELL_MS } from "./judge.ts";
import { type Event, type Family, PROGRAMS, type Program, STEP_SECONDS, type Story } from "./orders.ts";
import { PLANT_SETTINGS, Plant } from "./plant.ts";
import { Readings } from "./readings.ts";
import { Troubles } from "./troubles.ts";

export type Verdict = Pick<Judge, "failures" | "needless">;
type CellarStory = Story & { readonly family: Family };

const RECONNECT_SECONDS = 130;
const RESTART_MS = 5000;
/** A reading that is sent this long before an event has arrived, but may not be stored yet. */
const JUST_BEFORE_MS = 30;
/** Nobody acknowledges a message of QoS 0, so a crash may lose those of this last time. */
const UNSAVED_MS = 2000;
/** A device or a broker has handed over what it kept when the way has been free for this long. */
const HANDOVER_MS = 10_000;
/** This is more than an external broker sends without an acknowledgement. */
const BURST = { count: 25, apartMs: 40 };

export async function play(story: Story, log?: (line: string) => void): Promise<Verdict> {
  const { family, broker, nodes } = story;
  await using world = new World({ seed: 1, at: "2026-01-05T12:00Z", ...(log && { log }) });
  const set = {
    site: "cellar",
    ...(broker === "external" && { mqtt: { mode: "external", url: "mqtt://broker.invalid" } }),
    "alerts.receivers": [{ name: "phone", type: "ntfy", url: "https://ntfy.invalid/cellar" }],
    ...(family === "plc" ? PLANT_SETTINGS : settingsOf(family)),
  };
  const site = await new SimulatedSite(world, { nodes, set }).open();
  const stage = family === "plc" ? new Plant(story, site) : await openCellar({ ...story, family }, site);
  await stage.play().catch((error) => stage.judge.fail("run fails", messageOf(error).split("\n")[0]));
  return stage.judge;
}

function settingsOf(family: Family) {
  const { families, load, sensor } = NAMES[family];
  const isWet = `device("${sensor.device}").${sensor.state.replaceAll("-", "_")}`;
  return {
    "plain.families": families,
    interlocks: [{ name: "flood", ...load, while: isWet }],
    "alerts.rules": [{ name: "leak", ...sensor, equals: true, forSeconds: 0, severity: "critical" }],
  };
}

async function openCellar(story: CellarStory, site: SimulatedSite): Promise<Stage> {
  const readings = new Readings(() => site.world.nowMs);
  const cast = await addCast(story.family, site, readings);
  await begin(story, site, cast);
  return new Stage(story, site, cast, readings);
}

/** The devices introduce themselves, and a person switches the load on. */
async function begin({ family }: CellarStory, site: SimulatedSite, cast: Cast): Promise<void> {
  const { device, state } = NAMES[family].load;
  await site.world.until(() => cast.load.isConnected && cast.sensor.isConnected, "1m");
  await site.world.pass("6s");
  cast.sensor.sense(false);
  cast.thermometer.measure();
  await site.request("shadow/set", { device, desired: { [state]: true } });
  await site.world.pass("30s");
  if (!cast.load.isOn) throw new Error(`The load of the family ${family} has not started.`);
  cast.bridge?.save?.();
}

class Stage {
  readonly judge: Judge;
  readonly #story: CellarStory;
  readonly #site: SimulatedSite;
  readonly #cast: Cast;
  readonly #readings: Readings;
  readonly #troubles: Troubles;
  /** A broker that has crashed keeps nothing for the gateway until that has subscribed again. */
  #isSessionLost = false;
  /** Where the word of the sensor's death still is. A sensor that cannot be asked looks alive without it. */
  readonly #will = { isInBroker: false, isInGateway: false, isUnsaved: false };
  #blockedMs = 0;

  constructor(story: CellarStory, site: SimulatedSite, cast: Cast, readings: Readings) {
    const { world } = site;
    this.#story = story;
    this.#site = site;
    this.#cast = cast;
    this.#readings = readings;
    this.#troubles = new Troubles(story, site, NAMES[story.family].load.device);
    this.judge = new Judge(
      () => world.nowMs,
      (text) => world.note(`FAILURE: ${text}.`),
    );
    site.onNotification = (notification) => this.judge.notified(notification);
    world.watch(
      () => !cast.load.isOn,
      (isOff) => {
        if (story.family === "discovered") world.note(`The pump goes ${isOff ? "off" : "on"}.`);
        this.judge.relayChanged(!isOff);
      },
    );
    // This reading comes while the gateway closes.
    world.watch(
      () => site.nodes.some(({ isRunning }) => !isRunning),
      (isAway) => isAway && cast.thermometer.measure(),
    );
    world.every("1s", () => this.#look());
  }

  async play(): Promise<void> {
    const { world } = this.#site;
    await this.#troubles.prepare();
    for (const { event, seconds } of this.#story.steps) await this.#step(event, seconds);
    world.note("== The ending begins.");
    for (const program of PROGRAMS) {
      if (!this.#troubles.down.has(program)) continue;
      // The judge misses a dead sensor until the load has reconnected.
      for (let second = 0; program === "sensor" && second < RECONNECT_SECONDS; second += 1)
        if (!this.#cast.load.isConnected) await world.pass("1s");
      if (program === "sensor") await world.pass("2s");
      await this.#awaitJudge();
      await this.#step(`${program}-return`, STEP_SECONDS);
    }
    await world.pass(TELL_MS - STEP_SECONDS * 1000);
    await this.#awaitJudge();
    // A site that has gone deaf, or has lost a decision, shows it only when the floor changes.
    await this.#step(this.judge.isWet ? "dry" : "wet", 5);
    await this.#awaitJudge();
    if (this.#troubles.isDiskFull) {
      this.#troubles.makeRoom();
      await world.pass(STEP_SECONDS * 1000);
    }
    await this.#judgeReadings();
  }

  async #step(event: Event, seconds: number): Promise<void> {
    const { world } = this.#site;
    this.#cast.thermometer.measure();
    await world.pass(JUST_BEFORE_MS);
    world.note(`== ${event}`);
    this.#followWill(event);
    await this.#act(event);
    await world.pass(seconds * 500);
    this.#cast.thermometer.measure();
    await world.pass(seconds * 500);
  }

  async #act(event: Event): Promise<void> {
    const { load, sensor, thermometer } = this.#cast;
    switch (event) {
      case "wet":
      case "dry":
        this.judge.floorChanged(event === "wet", sensor.isConnected);
        return sensor.sense(event === "wet");
      case "press":
        this.judge.pressed();
        return load.press();
      case "load-restart":
        this.judge.loadLostPower();
        return this.#restart(load).then(() => this.judge.loadGotPower());
      case "sensor-restart":
        if (thermometer.keptBy === "sensor") this.#readings.excuse(({ isUnderWay }) => isUnderWay);
        return this.#restart(sensor);
      case "late":
        return this.#cast.sendLate();
      case "full-disk":
        return this.#fillDisk();
      case "restore":
        return this.#restore();
      case "settings":
        return this.#troubles.changeSettings();
      default: {
        const [program, how] = event.split("-") as [Program, "stop" | "crash" | "return"];
        return how === "return" ? this.#troubles.bringBack(program) : this.#end(program, how);
      }
    }
  }

  #followWill(event: Event): void {
    const will = this.#will;
    const isUnsaved = this.#story.broker === "embedded" && this.#troubles.isDiskFull;
    if (/^(sensor-crash|bridge-return)$/.test(event)) Object.assign(will, { isInBroker: true, isUnsaved });
    if (event === (this.#story.broker === "embedded" ? "restore" : "broker-crash")) will.isInBroker = false;
    if (!/^(gateway-stop|gateway-crash|restore|settings)$/.test(event)) return;
    will.isInGateway = false;
    if (will.isUnsaved) will.isInBroker = false;
  }

  async #restart(member: Member): Promise<void> {
    const restorePower = member.cutPower();
    await this.#site.world.pass(RESTART_MS);
    restorePower();
  }

  #end(program: Program, how: "stop" | "crash"): void {
    const { keptBy } = this.#cast.thermometer;
    const { nowMs } = this.#site.world;
    if (keptBy === "nobody" && program === "gateway" && how === "crash")
      this.#readings.excuse(({ atMs }) => nowMs - atMs < UNSAVED_MS);
    if (keptBy === "broker" && program === "broker" && how === "crash") this.#isSessionLost = true;
    if (program === "gateway" || program === "broker") return this.#troubles.end(program, how);
    if (program === "sensor" && keptBy === "sensor") this.#readings.excuse(({ isUnderWay }) => isUnderWay);
    const bringBack =
      program === "bridge" ? this.#cast.bridge?.endProgram(how) : this.#cast.sensor.cutPower();
    if (bringBack !== undefined) this.#troubles.down.set(program, bringBack);
  }

  async #fillDisk(): Promise<void> {
    this.#troubles.fillDisk();
    for (let count = 0; count < BURST.count; count += 1) {
      await this.#site.world.pass(BURST.apartMs);
      this.#cast.thermometer.measure();
    }
  }

  /** Whoever restores the backup gives up the later readings. */
  async #restore(): Promise<void> {
    await this.#troubles.restore();
    this.#readings.excuse(({ atMs }) => atMs <= this.#site.world.nowMs);
  }

  #look(): void {
    const { load, sensor, thermometer } = this.#cast;
    const { nowMs } = this.#site.world;
    const { isDiskFull: isFull, isGatewayUp, down } = this.#troubles;
    if (this.#isSessionLost) this.#readings.excuse(({ isUnderWay }) => isUnderWay);
    if (thermometer.isConnected) this.#isSessionLost = false;
    if (isFull || !thermometer.isConnected) this.#blockedMs = nowMs;
    else if (nowMs - this.#blockedMs > HANDOVER_MS) this.#readings.arrivedBefore(nowMs - UNSAVED_MS);
    this.#will.isInGateway ||= this.#will.isInBroker && load.isConnected;
    this.judge.look({
      isSensorConnected: sensor.isConnected,
      isLoadConnected: load.isConnected,
      isSensorDead: down.has("sensor") && (this.#story.family !== "discovered" || this.#will.isInGateway),
      isGatewayUp,
      isTroubled: isFull || down.size > 0,
    });
  }

  async #awaitJudge(): Promise<void> {
    while (this.judge.isWaiting) await this.#site.world.pass("2s");
  }

  async #judgeReadings(): Promise<void> {
    const site = this.#site;
    const { device, metric } = NAMES[this.#story.family].thermometer;
    const compare = () => {
      const range = { fromMs: 0, toMs: site.world.nowMs + 1, resolution: "raw", limit: 10_000 } as const;
      const stored = site.gateway.history({ device, metric, ...range });
      return this.#readings.compare(stored.map(({ value }) => value));
    };
    const isUncounted = (): boolean => compare().lost.length > this.#countLost(device);
    for (let waitedMs = 0; waitedMs < TELL_MS && isUncounted(); waitedMs += 10_000)
      await site.world.pass("10s");
    const { lost, doubled } = compare();
    if (isUncounted())
      this.judge.fail(
        "readings lost",
        `${lost.length} from ${lost[0]} on, ${this.#countLost(device)} counted`,
      );
    if (doubled.length > 0) this.judge.fail("readings doubled", doubled.join(", "));
  }

  /** Returns how many readings the gateway admits to have lost, in the device's counts or on the phone. */
  #countLost(device: string): number {
    const { gateway, notifications } = this.#site;
    const told = new Map<string, number>();
    for (const { id, raisedMs, code, message } of [
      ...notifications.map(({ alert }) => alert),
      ...gateway.alerts(),
    ])
      if (code === "READINGS_DISCARDED")
        told.set(`${id} ${raisedMs}`, Number(/(\d+) (?:reading|message)/.exec(message)?.[1] ?? 0));
    return [...told.values()].reduce(
      (sum, count) => sum + count,
      gateway.device(device)?.counts.dropped ?? 0,
    );
  }
}
