/**
 * The boundary that messages from outside cross. A handler that throws or rejects fails only its own message,
 * and the report names the sender. Faults of the storage do not pass through here: the log and the state
 * report those themselves, and end the process.
 */
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { isTardigradeError } from "../../protocols/error.ts";
import type { ErrorCode } from "../../protocols/table.ts";
import type { Broker, Delivery } from "./seams.ts";

const SENDER_CHARS_MAX = 200;
const REASON_CHARS_MAX = 300;

/** It counts and logs the failures. */
export interface FailureReports {
  report(code: ErrorCode, report: { readonly component: string; readonly message: string }): void;
}

export interface Entrance<Message extends readonly unknown[]> {
  readonly reports: FailureReports;
  readonly component: string;
  senderOf(...message: Message): string;
  /** It is called after the report, for example to close a stream whose framing is lost. */
  onFailed?(error: unknown, ...message: Message): void;
}

/** Returns a handler that never throws. */
export function guarded<Message extends readonly unknown[]>(
  handle: (...message: Message) => unknown,
  entrance: NoInfer<Entrance<Message>>,
): (...message: Message) => void {
  return (...message) => {
    try {
      const result = handle(...message);
      if (result instanceof Promise) result.catch((error: unknown) => fail(entrance, error, message));
    } catch (error) {
      fail(entrance, error, message);
    }
  };
}

function fail<Message extends readonly unknown[]>(
  entrance: Entrance<Message>,
  error: unknown,
  message: Message,
): void {
  entrance.reports.report(isTardigradeError(error) ? error.code : "INTERNAL", {
    component: entrance.component,
    message: failureText(entrance.senderOf(...message), error),
  });
  entrance.onFailed?.(error, ...message);
}

export function failureText(sender: string, error: unknown): string {
  const reason = error instanceof Error ? error.message : "The cause is unknown.";
  return `A message from ${sender.slice(0, SENDER_CHARS_MAX)} failed: ${reason.slice(0, REASON_CHARS_MAX)}`;
}

export function senderOfDelivery({ topic, clientId, sender, address }: Delivery): string {
  const client = clientId ? `client "${clientId.slice(0, 40)}" (${sender} at ${address})` : "the broker";
  return `${client} on "${topic.slice(0, 80)}"`;
}

/** Returns the same broker, with every subscription's handler behind the boundary. */
export function guardedBroker(broker: Broker, reports: FailureReports): Broker {
  const entrance: Entrance<[Delivery]> = {
    reports,
    component: "broker",
    senderOf: senderOfDelivery,
    onFailed: (error, { hold }) => {
      // The sender must not be told that the message is stored.
      const refusal = Promise.reject(error);
      refusal.catch(handledElsewhere);
      hold?.(refusal);
    },
  };
  return {
    journal: broker.journal,
    acknowledgements: broker.acknowledgements,
    publish: (topic, payload, options) => broker.publish(topic, payload, options),
    retainLazily: (topic, payloadOf) => broker.retainLazily?.(topic, payloadOf) ?? false,
    subscribe: (filter, handler, options) => broker.subscribe(filter, guarded(handler, entrance), options),
    disconnectSubscribers: (isMeant) => broker.disconnectSubscribers?.(isMeant),
    onState: (listener) => broker.onState(listener),
    onRefused: (listener) => broker.onRefused?.(listener) ?? (() => undefined),
    onUnheard: (listener) => broker.onUnheard?.(guarded(listener, entrance)),
    close: () => broker.close(),
  };
}
