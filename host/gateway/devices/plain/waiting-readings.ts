/**
 * Lets messages that hold only readings wait, undecoded, until just before the next shared sync.
 *
 * A lone message finds every layer missing from the processor's caches, and what it leaves behind survives
 * collections until the sync. Taken together, messages cost less than half as much. They are acknowledged and
 * shown no later, because they would have waited for that sync anyway.
 *
 * Nothing urgent may wait, but only a decoder can tell what a message holds. So a message waits only if it has
 * the shape (payload-shape.ts) of the last one on its topic, and that one had nothing but readings. If each number of
 * that one became a reading as it was, the shape also has a plan, and its messages are never decoded.
 *
 * MQTT orders only the messages of one sender. One that cannot wait therefore takes along only those of its own
 * sender, so that a leak is not held up by the readings of a whole site.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { Delivery } from "../../../io/seams.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import type { Decode, Decoded } from "./decoder.ts";
import { hasShape, numbersIn, type Shape, shapeOf } from "./payload-shape.ts";
import type { PlannedReadings } from "./planned-readings.ts";

/** This many messages are taken without waiting any longer, which bounds the memory and the pause. */
export const WAITING_MAX = 1000;
const PAYLOAD_BYTES_MAX = 4096;
/** Messages on further topics do not wait. */
const TOPICS_MAX = 250_000;

interface Heard {
  readonly decode: Decode;
  readonly delivery: Delivery;
}

/** The last message of a topic, if it had only readings. */
interface Usual {
  readonly decode: Decode;
  readonly shape: Shape;
  readonly device: string;
  /** The metric of each number. It is taken away when a description changes. */
  plan: readonly string[] | undefined;
}

interface Waiting<Message> {
  readonly heard: Message;
  readonly arrivedMs: number;
  readonly usual: Usual;
  /** It is absent if the sender gets no acknowledgement. */
  readonly stored: PromiseWithResolvers<unknown> | undefined;
}

export interface WaitingReadingsParts<Message>
  extends Pick<ProxyHost, "clock" | "beforeSharedSync" | "isReadAtOnce"> {
  /** Stores a message. It must not throw. */
  readonly take: (
    heard: Message,
    waitedMs: number,
    planned?: PlannedReadings,
  ) => Promise<unknown> | undefined;
  /** Returns the metrics that store these readings, unless a unit has to be converted. */
  readonly metricsOf: (device: string, decoded: Decoded) => readonly string[] | undefined;
  /** Is called after a run of take(), for each device whose sender gets no acknowledgement. */
  readonly flush: (device: string) => void;
}

export class WaitingReadings<Message extends Heard> {
  readonly #parts: WaitingReadingsParts<Message>;
  readonly #usual = new Map<string, Usual>();
  readonly #bySender = new Map<string | undefined, Waiting<Message>[]>();
  #count = 0;

  constructor(parts: WaitingReadingsParts<Message>) {
    this.#parts = parts;
  }

  /** Returns false if the message cannot wait. The earlier messages of its sender have then been taken. */
  add(heard: Message, hold: Delivery["hold"]): boolean {
    const { clientId, topic } = heard.delivery;
    const usual = this.#usual.get(topic);
    const isUsual = usual?.decode === heard.decode && hasShape(heard.delivery.payload, usual.shape);
    if (!isUsual || !this.#mayWait(heard.delivery, usual.device)) {
      if (!isUsual) this.#usual.delete(topic);
      this.#takeOf(clientId);
      return false;
    }
    const stored = hold && Promise.withResolvers<unknown>();
    const waiting = { heard, arrivedMs: this.#parts.clock.monotonicMs(), usual, stored };
    const others = this.#bySender.get(clientId);
    if (others === undefined) this.#bySender.set(clientId, [waiting]);
    else others.push(waiting);
    if (stored !== undefined) hold?.(stored.promise as Promise<void>);
    this.#count += 1;
    if (this.#count >= WAITING_MAX) this.takeAll();
    return true;
  }

  /** Notes what a decoded message has turned out to hold. */
  learn({ decode, delivery }: Message, decoded: Decoded, device: string): void {
    const { topic, payload } = delivery;
    if (!hasOnlyReadings(decoded)) return void this.#usual.delete(topic);
    // Where the payload names the device, the next message on the topic may be another device's.
    const isOwnTopic = decoded.isDiscovered === true || topic.includes(decoded.name);
    if (!isOwnTopic || payload.length > PAYLOAD_BYTES_MAX || this.#usual.size >= TOPICS_MAX) return;
    const known = this.#usual.get(topic);
    if (known?.device === device && (known.plan !== undefined || !decoded.isLiteral)) return;
    const shape = known && hasShape(payload, known.shape) ? known.shape : shapeOf(payload);
    const numbers = decoded.isLiteral ? numbersIn(payload, shape) : undefined;
    const isPlanned =
      numbers?.length === decoded.readings.length &&
      decoded.readings.every(({ value }, at) => value === numbers[at]);
    const plan = isPlanned ? this.#parts.metricsOf(device, decoded) : undefined;
    this.#usual.set(topic, { decode, shape, device, plan });
  }

  /** Call it when a description has changed, because the same payload may then mean something else. */
  forgetShapes(): void {
    for (const usual of this.#usual.values()) usual.plan = undefined;
    this.#usual.clear();
  }

  readonly takeAll = (): void => {
    for (const sender of this.#bySender.keys()) this.#takeOf(sender);
  };

  #mayWait({ payload, isPatient, retain, isLate, receipt }: Delivery, device: string): boolean {
    if (!isPatient || retain || isLate || receipt !== undefined || payload.length > PAYLOAD_BYTES_MAX)
      return false;
    const { isReadAtOnce, beforeSharedSync } = this.#parts;
    return isReadAtOnce?.(device) === false && beforeSharedSync?.(this.takeAll) === true;
  }

  #takeOf(sender: string | undefined): void {
    const all = this.#bySender.get(sender);
    if (all === undefined) return;
    const { clock, take, flush } = this.#parts;
    this.#bySender.delete(sender);
    this.#count -= all.length;
    for (const { heard, arrivedMs, usual, stored } of all) {
      const { device, shape, plan: metrics } = usual;
      const values = metrics && numbersIn(heard.delivery.payload, shape);
      const outcome = take(heard, clock.monotonicMs() - arrivedMs, values && { device, metrics, values });
      if (stored !== undefined) stored.resolve(outcome);
      else outcome?.catch(ignoring(OUTAGES, DISK_FAILURES));
    }
    for (const { usual, stored } of all) if (stored === undefined) flush(usual.device);
  }
}

export function hasOnlyReadings({ readings, states, events, presence, uptimeMs }: Decoded): boolean {
  return (
    readings.length > 0 && states.length === 0 && !events?.length && (presence ?? uptimeMs) === undefined
  );
}
