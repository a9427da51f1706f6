/** MQTT topics. */
import * as sdk from "tardigrade/firmware";

/**
 * Publishes up to 1,024 bytes on a topic of up to 128 bytes, and returns whether the link took the message.
 * A failure is reported to the gateway, unless the link is down or busy. It needs the capability `topics`.
 */
export function publish(
  topic: string,
  payload: string | Uint8Array,
  options?: { readonly retain?: boolean },
): boolean {
  const retain = options?.retain === true;
  const status =
    typeof payload === "string"
      ? sdk.publish(topic, payload, retain)
      : sdk.publishBytes(topic, payload, payload.length, retain);
  if (status < 0 && status !== -sdk.LINK_DOWN && status !== -sdk.QUEUE_FULL)
    sdk.reportError(-status, "publish");
  return status >= 0;
}

/**
 * Calls `handler` for each message that matches `filter`, which may have + and # after its first level.
 * @setup
 */
export function subscribe(filter: string, handler: (topic: string, payload: string) => void): void {
  sdk.subscribe(filter, (topic, payload) => handler(topic.toString(), payload.toString()));
}

/** Works like `subscribe()`, for payloads that are not text. @setup */
export function subscribeBytes(filter: string, handler: (topic: string, payload: Uint8Array) => void): void {
  sdk.subscribe(filter, (topic, payload) =>
    handler(topic.toString(), payload.bytes.slice(0, payload.length)),
  );
}
