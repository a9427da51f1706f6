/** A board that keeps its side of the contract about sleep. It boots anew at each wake-up, as an ESP32 does. */
import { decodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { CAPABILITIES, RESET_REASONS } from "../../../protocols/table.ts";
import type { DeviceModel } from "./device-model.ts";
import { type GatewayWorld, SITE } from "./gateway-world.ts";

/** Without an answer, it leaves this long after the gateway's last message. */
const LEAVE_MS = 3000;
const HANDLED: readonly Message["kind"][] = ["welcome", "shadow", "command"];

export class Sleeper {
  model!: DeviceModel;
  sleepMs: number | undefined = 900_000;
  /** What it records at each wake-up. */
  measure: (model: DeviceModel) => void = (model) => model.telemetry([1200]);
  /** How often it has run its command. */
  runs = 0;
  /** How each wake-up has ended. */
  readonly endings: ("answered" | "gave up")[] = [];
  /** What the gateway has sent while the board was asleep. */
  readonly missed: Message["kind"][] = [];
  readonly #world: GatewayWorld;
  readonly #id: string;
  #request = -1;
  #cancel = (): void => undefined;

  private constructor(world: GatewayWorld, id: string) {
    this.#world = world;
    this.#id = id;
  }

  static async add(world: GatewayWorld, id = "tank"): Promise<Sleeper> {
    const sleeper = new Sleeper(world, id);
    const model = await world.device(id, {
      capabilities: 1 | (1 << CAPABILITIES.sleep),
      reason: RESET_REASONS.indexOf("software"),
      metrics: [{ name: "temperature", unit: "Cel" }],
      commands: { measure: () => ({ code: 0, result: ++sleeper.runs }) },
    });
    const receive = model.receive.bind(model);
    model.onDesired = () => model.report();
    model.receive = (payload) => {
      const decoded = decodeMessage(payload);
      receive(payload);
      if (decoded.ok) sleeper.#handled(decoded.message);
    };
    sleeper.model = model;
    return sleeper;
  }

  wake(): void {
    this.model.warmReset();
    this.measure(this.model);
    this.model.connect();
    this.#after(LEAVE_MS, () => this.#leave("gave up"));
  }

  /** Its battery is flat. */
  die(): void {
    this.#cancel();
  }

  #handled(message: Message): void {
    const { model } = this;
    if (!model.linkUp) return void this.missed.push(message.kind);
    if (message.kind === "sleep" && message.request === this.#request && model.held === 0)
      return this.#leave("answered");
    if (message.kind === "welcome") model.report();
    if (HANDLED.includes(message.kind)) this.#request = model.askToSleep(this.sleepMs);
    this.#after(LEAVE_MS, () => this.#leave("gave up"));
  }

  #leave(ending: Sleeper["endings"][number]): void {
    this.endings.push(ending);
    this.model.disconnect();
    this.#world.devices.get(this.#id)?.client.publish(`tardi/${SITE}/${this.#id}/availability`, "offline");
    if (this.sleepMs === undefined) this.#cancel();
    else this.#after(this.sleepMs, () => this.wake());
  }

  #after(ms: number, call: () => void): void {
    this.#cancel();
    this.#cancel = this.#world.clock.alarm(ms, call);
  }
}
