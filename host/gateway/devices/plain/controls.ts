/** Changes the states of a third-party device by publishing on its own topics. Nothing here is repeated. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { MODEL_VALUES_MAX, type StateModel } from "../../../model/device-model.ts";
import { isAction, isNearAnswer } from "../../../model/value-answers.ts";
import { truthOfWord } from "../../../model/value-words.ts";
import type { ProxyHost, Write, WriteOutcome } from "../links/proxy-port.ts";
import type { Control, Decoder, Publish, Target } from "./decoder.ts";
import { Downlinks } from "./downlinks.ts";
import { OffTimers } from "./off-timers.ts";
import { switched } from "./said.ts";
import type { Switches } from "./switches.ts";

/** The most commands of one device that may wait for their state. */
const WAITING_MAX = 8;
/** A command's time has a limit anyway. */
const WITHIN_MS_MAX = 600_000;
/** A bridge answers a write within this time. */
const ANSWER_MS = 10_000;

type Values = Readonly<Record<string, Value>>;
type Host = Pick<ProxyHost, "broker" | "clock">;

export interface ControlledDevice {
  readonly id: string;
  readonly name: string;
  readonly app: string;
  readonly address: string | undefined;
  readonly decoder: Decoder;
  /** The states that the device has declared to be settable since this node started. */
  readonly controls: ReadonlyMap<string, Control>;
  readonly switches: Switches;
  readonly states: Values;
  modelOf(state: string): StateModel | undefined;
}

interface Waiting {
  isSent: boolean;
  isAnsweredBy(states: Values): boolean;
  resolve(): void;
}

export class Controller {
  readonly timers: OffTimers;
  readonly #host: Host;
  readonly #device: ControlledDevice;
  readonly #downlinks: Downlinks;
  /** Commands that are done when the device reports their state. */
  readonly #waiting = new Set<Waiting>();
  /** The last value that was sent for each state. It is emptied at MODEL_VALUES_MAX entries. */
  readonly #sent = new Map<string, { readonly value: Value; readonly atMs: number }>();

  constructor(host: Host, device: ControlledDevice) {
    this.#host = host;
    this.#device = device;
    this.#downlinks = new Downlinks(device.decoder.publishPerDay);
    this.timers = new OffTimers(host.broker, (state) => device.decoder.timerOf?.(this.#targetOf(state)));
  }

  /** Publishes a value once. Unless a plugin encodes it, that happens before this method returns. */
  async write(write: Write, onSending?: () => void): Promise<WriteOutcome> {
    const { state, value } = write;
    const meant = this.#meant(state, value);
    for (const form of new Set([meant, value])) {
      const encoded = this.#encode(state, form);
      const packet = encoded instanceof Promise ? await encoded : encoded;
      if (packet === undefined || (packet.isUnlisted && write.isDesired)) continue;
      if (encoded instanceof Promise && !write.isWanted()) return "sent";
      onSending?.();
      return this.#send({ ...write, value: meant }, packet);
    }
    throw this.#refusal(write);
  }

  /** Runs `set power=true`, which is done when the device reports that. Otherwise the command times out. */
  async command(command: string, args: Values, withinMs: number): Promise<Value | undefined> {
    if (command !== "set")
      throw new TardigradeError("COMMAND_UNKNOWN", "A third-party device has only the command `set`.");
    const wanted = Object.entries(args);
    if (wanted.length === 0 || this.#waiting.size + wanted.length > WAITING_MAX)
      throw new TardigradeError("ARGUMENT", "Give one or a few values to set, such as power=true.");
    await Promise.all(wanted.map(([state, value]) => this.#set(state, value, withinMs)));
    return wanted.length === 1 ? wanted[0]?.[1] : undefined;
  }

  /** Returns whether this value was sent a moment ago. A bridge's answer to it may look like its cache. */
  isAnswer(state: string, value: Value): boolean {
    const sent = this.#sent.get(state);
    if (sent === undefined || this.#host.clock.monotonicMs() - sent.atMs > ANSWER_MS) return false;
    return isNearAnswer(sent.value, value, this.#device.modelOf(state)?.accepts);
  }

  /** Takes the states that the device has sent just now. */
  observed(states: Values): void {
    this.timers.observed(states);
    for (const one of this.#waiting) if (one.isSent && one.isAnsweredBy(states)) one.resolve();
  }

  async #set(state: string, value: Value, withinMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const waiting = { isSent: false, isAnsweredBy: this.#answerTest(state, value), resolve };
    this.#waiting.add(waiting);
    const forget = (): void => void this.#waiting.delete(waiting);
    // What it says later is no answer any more.
    const stop = this.#host.clock.alarm(Math.min(withinMs, WITHIN_MS_MAX), forget, { background: true });
    try {
      const isWanted = (): boolean => this.#waiting.has(waiting);
      const write = { state, value, isDesired: false, mayHaveTimer: true, isWanted };
      const outcome = await this.write(write, () => {
        waiting.isSent = true;
      });
      if (outcome !== "unreported") await promise;
    } finally {
      stop();
      forget();
    }
  }

  #answerTest(state: string, value: Value): Waiting["isAnsweredBy"] {
    const device = this.#device;
    const before = device.states[state];
    // A brightness step is no state, so the device answers it with other states.
    if (isAction(state, this.#meant(state, value), before))
      return (states) => before === undefined || states[state] !== undefined;
    return (states) => isNearAnswer(this.#meant(state, value), states[state], device.modelOf(state)?.accepts);
  }

  /** Returns a value as the device would report it, such as true for "ON" and 50 for "50". */
  #meant(state: string, value: Value): Value {
    if (typeof value !== "string") return value;
    const reported = this.#device.states[state];
    if (typeof reported === "boolean") return truthOfWord(value, this.#device.modelOf(state)) ?? value;
    return typeof reported === "number" && /^\d+(?:\.\d+)?$/.test(value) ? Number(value) : value;
  }

  #targetOf(state: string): Target {
    const { app: family, name, address } = this.#device;
    const model = this.#device.modelOf(state);
    return { family, name, address, state, field: model && (model.field ?? model.name) };
  }

  #encode(state: string, value: Value): Publish | undefined | Promise<Publish | undefined> {
    const { controls, decoder, switches } = this.#device;
    const control = controls.get(state);
    if (control !== undefined) return control(value);
    const encoded = decoder.encode?.(this.#targetOf(state), value);
    if (encoded !== undefined) return encoded;
    const stored = switches.unseen(state);
    return stored && switched(stored.topic, stored.on, stored.off)(value);
  }

  #send(write: Write, packet: Publish): WriteOutcome {
    const { state, value, isDesired } = write;
    const { id, name, decoder, states } = this.#device;
    const { broker, clock } = this.#host;
    // A desired value is repeated until the device reports it, and would press a button for ever.
    if (packet.isUnconfirmed && isDesired)
      throw new TardigradeError(
        "SHADOW_INVALID",
        `${id} never reports "${state}", so it cannot be a desired value. Use the command \`set\` instead.`,
      );
    const waitMs = this.#downlinks.take(clock.monotonicMs());
    if (waitMs > 0) {
      const message =
        `${name} has reached its network's limit of ${decoder.publishPerDay} messages per ` +
        `day; try again in ${Math.ceil(waitMs / 60_000)} min.`;
      throw new TardigradeError("RATE_LIMITED", message);
    }
    const mayChangeNothing = states[state] === value || this.#sent.get(state)?.value === value;
    if (this.#sent.size >= MODEL_VALUES_MAX) this.#sent.clear();
    this.#sent.set(state, { value, atMs: clock.monotonicMs() });
    const timed = this.timers.start(write, packet);
    // A broker keeps QoS 1 for a device that is away, which would then act late.
    const qos = isDesired && timed === undefined ? 1 : 0;
    for (const { topic, payload } of timed ?? this.timers.withCancel(write, packet))
      broker.publish(topic, payload, { qos });
    const query = mayChangeNothing ? decoder.queryOf?.(this.#targetOf(state), packet) : undefined;
    if (query !== undefined) broker.publish(query.topic, query.payload, { qos });
    if (packet.isUnconfirmed) return "unreported";
    return timed === undefined ? "sent" : "timed";
  }

  #refusal({ state, value, isDesired }: Write): TardigradeError {
    const { id, controls, decoder, states } = this.#device;
    const model = this.#device.modelOf(state);
    // A shadow may also hold keys that are meant for other programs.
    if (model === undefined && isDesired)
      return new TardigradeError("NOT_FOUND", `${id} has no state "${state}".`);
    const lacksControl = model?.isReadOnly === false && !controls.has(state) && decoder.encode === undefined;
    if (lacksControl && typeof value === typeof states[state])
      return new TardigradeError(
        "LINK_DOWN",
        `${id} has not reported "${state}" since this node started. It can be set after its next report.`,
      );
    return new TardigradeError("ARGUMENT", `${id} has no control "${state}" that accepts ${String(value)}.`);
  }
}
