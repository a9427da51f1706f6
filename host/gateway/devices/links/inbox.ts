/**
 * The gateway's subscriptions: a topic and a payload from anybody become calls, or a code in the error
 * monitor.
 */
import { isTardigradeError, messageOf } from "../../../../protocols/error.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import { isDeviceId, TOPIC_ROOT } from "../../../../protocols/topic.ts";
import { type Audit, audited, auditOf } from "../../../access/audit.ts";
import type { Broker, Clock, Delivery, Dispose, Refusal } from "../../../io/seams.ts";
import { type Patch, parseObject } from "../../../model/outside-values.ts";
import type { ErrorReports } from "../../../model/ports.ts";

export const SET_BYTES_MAX = 4096;
/** Longest word on an availability topic. */
const WORD_BYTES_MAX = 16;

export interface InboxOptions {
  readonly site: string;
  readonly clock: Clock;
  readonly monitor: ErrorReports;
  readonly receive: (device: string, payload: Uint8Array) => void;
  /** Another gateway hears the others. */
  readonly serves: (device: string) => boolean;
  /** Decides whether this node stores a message of a board; it may also disconnect the board. */
  readonly takes: (device: string, delivery: Delivery) => boolean;
  /** This node cannot store, so boards should move to another. */
  readonly isShedding: () => boolean;
  /** The gateway speaks for the device; nobody else may. */
  readonly isProxied: (device: string) => boolean;
  readonly availability: (device: string, word: string) => void;
  readonly patch: (device: string, patch: Patch, by: string | undefined) => Promise<unknown>;
  readonly get: (device: string) => void;
  readonly request: (delivery: Delivery) => void;
  /** The broker itself refused a publish. */
  readonly refused: () => void;
  readonly audit?: Pick<Audit, "add"> | undefined;
}

export class Inbox {
  readonly #options: InboxOptions;
  readonly #prefix: string;

  constructor(options: InboxOptions) {
    this.#options = options;
    this.#prefix = `${TOPIC_ROOT}/${options.site}/`;
  }

  async subscribe(broker: Broker): Promise<Dispose[]> {
    const { receive, isProxied, availability, get, request, serves, takes, isShedding } = this.#options;
    const words = new TextDecoder();
    const disposers: Dispose[] = [];
    const channel = async (
      name: string,
      handle: (device: string, delivery: Delivery) => void,
      own: boolean,
    ): Promise<void> => {
      disposers.push(
        await broker.subscribe(
          `${this.#prefix}+/${name}`,
          (delivery) =>
            this.#guard(delivery, () => {
              const device = delivery.topic.slice(this.#prefix.length, -name.length - 1);
              if (!isDeviceId(device)) return this.#refuse("DEVICE_ID_INVALID", delivery, device);
              if (own && !isOwner(delivery, device)) return this.#refuse("TOPIC_FOREIGN", delivery, device);
              // On a full disk the broker cannot confirm this retained message, and the board would wait for
              // ever.
              if (name === "availability" && isShedding()) return delivery.shed?.();
              if (name === "up" ? takes(device, delivery) : serves(device)) handle(device, delivery);
            }),
          // A device repeats its messages until they are acknowledged as durable.
          { isRepeated: name === "up" },
        ),
      );
    };
    await channel(
      "up",
      (device, delivery) => {
        if (isProxied(device)) return this.#refuse("TOPIC_FOREIGN", delivery, device);
        receive(device, delivery.payload);
      },
      true,
    );
    await channel(
      "availability",
      (device, { payload }) => {
        // For a proxied device it is the gateway's own, which an external broker sends back.
        if (payload.length <= WORD_BYTES_MAX && !isProxied(device))
          availability(device, words.decode(payload));
      },
      true,
    );
    await channel("set", (device, delivery) => this.#set(device, delivery), false);
    await channel("get", (device) => get(device), false);
    disposers.push(
      await broker.subscribe(`${this.#prefix}bridge/request/#`, (delivery) => {
        if (!delivery.retain) this.#guard(delivery, () => request(delivery));
      }),
    );
    const refusals = broker.onRefused?.((refusal) => this.#refusedByBroker(refusal));
    if (refusals !== undefined) disposers.push(refusals);
    return disposers;
  }

  #refusedByBroker(refusal: Refusal): void {
    const { code, topic, clientId } = refusal;
    const client = clientId.slice(0, 40);
    const message = `Client "${client}" ${reasonOf(refusal)}`;
    this.#options.refused();
    this.#options.monitor.report(code, { component: "broker", message, context: { client } });
    // A refused log-in is written down where it was refused.
    if (topic !== "") this.#options.audit?.add({ ...auditOf(refusal, "publish", topic), outcome: code });
  }

  #set(device: string, delivery: Delivery): void {
    // A retained /set would be applied again at every start of the gateway.
    if (delivery.retain) return;
    if (delivery.payload.length > SET_BYTES_MAX) {
      return this.#report(
        "PAYLOAD_OVERSIZE",
        device,
        `A shadow update can have at most ${SET_BYTES_MAX} bytes.`,
      );
    }
    const patch = parseObject(delivery.payload, "A shadow update") as Patch;
    const { audit, clock } = this.#options;
    const ended = audited(audit, clock, { ...auditOf(delivery, "set", device), args: { desired: patch } });
    this.#options.patch(device, patch, delivery.sender).then(
      () => ended({ outcome: "ok" }),
      (error: unknown) => {
        ended({ outcome: isTardigradeError(error) ? error.code : "INTERNAL" });
        this.#caught(error, device);
      },
    );
  }

  #guard(delivery: Delivery, work: () => void): void {
    // A request must not act twice.
    if (delivery.isRedelivered === true) return;
    try {
      work();
    } catch (error) {
      // The boundary reports anything unexpected, with its sender.
      if (!isTardigradeError(error)) throw error;
      this.#caught(error, delivery.topic.slice(this.#prefix.length).split("/", 1)[0] ?? "");
    }
  }

  #caught(error: unknown, device: string): void {
    const message = messageOf(error);
    this.#report(isTardigradeError(error) ? error.code : "INTERNAL", device, message);
  }

  #refuse(code: ErrorCode, delivery: Delivery, device: string): void {
    const who = delivery.clientId === undefined ? "Somebody" : `Client "${delivery.clientId.slice(0, 40)}"`;
    this.#report(code, device.slice(0, 40), `${who} may not publish on "${delivery.topic.slice(0, 80)}".`);
  }

  #report(code: ErrorCode, device: string, message: string): void {
    this.#options.monitor.report(code, { component: "inbox", device, message });
  }
}

/** The gateway's own echo on an external broker has no client id; there the ACL guards the topic. */
function isOwner(delivery: Delivery, device: string): boolean {
  return delivery.clientId === undefined || delivery.clientId === device || delivery.clientId === "gateway";
}

function reasonOf({ code, topic, named, sender }: Refusal): string {
  const quoted = `"${topic.slice(0, 80)}"`;
  if (topic === "")
    return "could not log in: its user name, password and client id must match those from `tardi device add` or `tardi user add`.";
  if (named !== undefined)
    return `may not use "${named.slice(0, 80)}", which its message on ${quoted} names. Grant that topic with \`tardi device add --topic\`.`;
  if (code !== "FORBIDDEN") return `may not publish on ${quoted}.`;
  return `is logged in as ${sender}, whose role does not allow ${quoted}. Reading needs the role viewer and changing needs operator: see \`tardi user role\`. The shared mqtt.username has no role.`;
}
