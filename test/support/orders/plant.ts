/**
 * Plays one story of the plant room. A PLC switches three loads by a Tasmota thermometer, and an automation unlocks a
 * door for a minute. No entry of the settings has an option.
 */
import type { MqttDevice } from "../../../host/simulation/tools/site/devices/mqtt-device.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { type Event, PROGRAMS, type Program, STEP_SECONDS, type Story } from "./orders.ts";
import { type Air, type Load, PlantJudge } from "./plant-judge.ts";
import { Troubles } from "./troubles.ts";

const COILS: readonly Load[] = ["heater", "cooler", "pump"];
const AIR = 'device("tasmota-room").ds18b20_temperature';
const CELSIUS = { warm: 22, cold: 10, failed: -127, elsewhere: 5 };
const REPORT_EVERY = "30s";
const UNLOCKED_SECONDS = 60;
/** The crash comes this long into the wait, and the gateway stays away for longer than a step may be late. */
const CRASH = { after: "10s", away: "7m" } as const;
/** The PLC is busy until just after the next event. */
const BUSY_MS = 1000 * (STEP_SECONDS + 5);
const BUSY_EXCEPTION = 6;
const WRITE_COIL = 5;

export const PLANT_SETTINGS = {
  "plain.families": ["tasmota"],
  "plain.rules": [
    {
      family: "door",
      topic: "door/{device}",
      fields: ["lock", "bell"].map((path) => ({ path, state: path })),
    },
  ],
  "plain.controls": [{ family: "door", state: "lock", topic: "door/{device}/set", on: "true", off: "false" }],
  modbus: {
    tcp: [{ host: "127.0.0.1", port: 5022, devices: [{ device: "plc", unitId: 1, map: "plc" }] }],
    maps: [
      {
        name: "plc",
        numbering: "from-0",
        table: "coil",
        registers: COILS.map((name, address) => ({ name, address, writable: true })),
      },
    ],
  },
  outputs: [
    { name: "heat", device: "plc", state: "heater", while: `${AIR} < 15` },
    { name: "cool", device: "plc", state: "cooler", while: `${AIR} > 19` },
  ],
  interlocks: [{ name: "frost", device: "plc", state: "pump", while: `${AIR} < 15` }],
  automations: [
    {
      name: "delivery",
      device: "door-back",
      when: "bell",
      steps: [{ set: { lock: false } }, { waitSeconds: UNLOCKED_SECONDS }, { set: { lock: true } }],
    },
  ],
};

export class Plant {
  readonly judge: PlantJudge;
  readonly #story: Story;
  readonly #site: SimulatedSite;
  readonly #troubles: Troubles;
  readonly #thermometer: MqttDevice;
  readonly #door: MqttDevice;
  readonly #isOn: Record<Load, boolean> = { heater: false, cooler: false, pump: false };
  readonly #doorState = { lock: true, bell: false };
  #room: "warm" | "cold" = "warm";
  /** A new probe has taken the number of the room's, and lies somewhere else. */
  #probe: "sound" | "failed" | "elsewhere" = "sound";
  #busyUntilMs = 0;
  #unlockedMs = 0;

  constructor(story: Story, site: SimulatedSite) {
    const { world } = site;
    this.#story = story;
    this.#site = site;
    this.#troubles = new Troubles(story, site, "plc");
    this.judge = new PlantJudge(
      () => world.nowMs,
      (text) => world.note(`FAILURE: ${text}.`),
    );
    site.onNotification = (notification) => this.judge.notified(notification);
    this.#addPlc();
    this.#thermometer = site.addMqttDevice("tasmota-room", {
      availability: { topic: "tele/room/LWT", online: "Online", offline: "Offline" },
      qos: 0,
      reconnectsAfter: (failures) => Math.min(failures, 12) * 10_000,
    });
    this.#door = site.addMqttDevice("door-back", {
      subscribe: "door/back/set",
      onMessage: (_, text) => this.#setLock(String(text) === "true"),
    });
    world.every(REPORT_EVERY, () => this.#report());
  }

  async play(): Promise<void> {
    const { world } = this.#site;
    await world.until(() => this.#thermometer.isConnected && this.#door.isConnected, "1m");
    await world.pass("2s");
    this.#report();
    await world.pass("6s");
    await this.#site.request("shadow/set", { device: "plc", desired: { pump: true } });
    await world.pass("30s");
    if (!this.#isOn.pump || !this.#isOn.cooler) throw new Error("The loads have not started.");
    await this.#troubles.prepare();
    world.every("1s", () => this.#look());
    for (const { event, seconds } of this.#story.steps) await this.#step(event, seconds);
    world.note("== The ending begins.");
    for (const program of PROGRAMS) {
      if (!this.#troubles.down.has(program)) continue;
      await this.#awaitJudge();
      await this.#step(`${program}-return`, STEP_SECONDS);
    }
    await this.#awaitJudge();
    // A site that has gone deaf, or has lost a decision, shows it only when the air changes.
    this.#probe = "sound";
    await this.#step(this.#room === "cold" ? "warm" : "cold", 5);
    await this.#awaitJudge();
  }

  #addPlc(): void {
    const { modbus, world } = this.#site;
    this.#site.addModbusDevice("plc", {
      read: ({ start }) => COILS.slice(start).map((load) => Number(this.#isOn[load])),
      write: ({ start, values }) => {
        for (const [at, value] of values.entries()) this.#switch(COILS[start + at] as Load, value !== 0);
      },
    });
    const answer = modbus.answers.get("plc");
    modbus.answers.set("plc", (request) => {
      const code = request.readUInt8();
      const isBusy = code >= WRITE_COIL && world.nowMs < this.#busyUntilMs;
      return isBusy ? [code | 0x80, BUSY_EXCEPTION] : answer?.(request);
    });
  }

  #switch(load: Load, isOn: boolean): void {
    if (this.#isOn[load] === isOn) return;
    this.#site.world.note(`The ${load} goes ${isOn ? "on" : "off"}.`);
    this.#isOn[load] = isOn;
    if (isOn) this.judge.started(load);
  }

  #setLock(lock: boolean): void {
    if (this.#doorState.lock && !lock) this.#unlockedMs = this.#site.world.nowMs;
    if (this.#doorState.lock !== lock) this.#site.world.note(`The door is ${lock ? "locked" : "unlocked"}.`);
    this.#doorState.lock = lock;
    this.#door.publish("door/back", this.#doorState);
  }

  get #air(): Air {
    return this.#probe === "sound" && this.#thermometer.hasPower ? this.#room : "unknown";
  }

  #report(): void {
    const probe = {
      Id: this.#probe === "elsewhere" ? "00000000000B" : "00000000000A",
      Temperature: CELSIUS[this.#probe === "sound" ? this.#room : this.#probe],
    };
    this.#door.publish("door/back", this.#doorState);
    if (this.#thermometer.publish("tele/room/SENSOR", { DS18B20: probe, TempUnit: "C" }))
      this.judge.reported(this.#air);
  }

  async #step(event: Event, seconds: number): Promise<void> {
    const { world } = this.#site;
    world.note(`== ${event}`);
    await this.#act(event);
    await world.pass(seconds * 1000);
  }

  async #act(event: Event): Promise<void> {
    const troubles = this.#troubles;
    switch (event) {
      case "warm":
      case "cold":
        this.#room = event;
        return this.#report();
      case "impossible":
      case "new-probe":
        this.#probe = event === "impossible" ? "failed" : "elsewhere";
        return this.#report();
      case "busy":
        this.#busyUntilMs = this.#site.world.nowMs + BUSY_MS;
        return;
      case "crash-in-wait":
        return this.#crashInWait();
      case "sensor-crash":
        return void troubles.down.set("sensor", this.#site.inject("power cut", { at: this.#thermometer }));
      case "full-disk":
        return troubles.fillDisk();
      case "restore":
        this.judge.restored();
        return troubles.restore();
      case "settings":
        if (troubles.isGatewayUp) this.judge.restarted();
        return troubles.changeSettings();
      default: {
        const [program, how] = event.split("-") as [Program, "stop" | "crash" | "return"];
        return how === "return" ? troubles.bringBack(program) : troubles.end(program as "gateway", how);
      }
    }
  }

  async #crashInWait(): Promise<void> {
    const { world } = this.#site;
    if (this.#doorState.lock) this.judge.runStarted();
    this.#door.publish("door/back", { ...this.#doorState, bell: true });
    await world.pass(CRASH.after);
    this.#troubles.end("gateway", "crash");
    await world.pass(CRASH.away);
  }

  #look(): void {
    const isOver = this.#site.world.nowMs - this.#unlockedMs > 1000 * UNLOCKED_SECONDS;
    this.judge.look({
      air: this.#air,
      isOn: this.#isOn,
      isGatewayUp: this.#troubles.isGatewayUp,
      isLockDue: !this.#doorState.lock && isOver && !this.#troubles.down.has("broker"),
    });
  }

  async #awaitJudge(): Promise<void> {
    while (this.judge.isWaiting) await this.#site.world.pass("2s");
  }
}
