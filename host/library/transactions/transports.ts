/**
 * Ways to a participant that need nothing of Node: within the process, and over an MQTT client of the
 * caller's.
 */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { noContext, within } from "../../core/policy/context.ts";
import { argument } from "../../core/policy/policy.ts";
import { type Endpoint, type Reply, reasonOf, type Send } from "../../transactions/messages.ts";

/** Replies that are waited for; the oldest makes room, long after its call has timed out. */
const WAITING_MAX = 20_000;
const TOPICS = "tardigrade/transactions";
const LEVEL = /^[\w.:-]{1,128}$/;

/** Sends requests directly to the participants named in `endpoints`, and all others through `otherwise`. */
export function inProcess<Services extends Readonly<Record<string, Endpoint>>>(
  endpoints: Services,
): Send<Services>;
export function inProcess<Services extends Readonly<Record<string, Endpoint>>, Others = unknown>(
  endpoints: Services,
  otherwise: Send<Others> | undefined,
): Send<Services & (unknown extends Others ? Readonly<Record<string, Endpoint>> : Others)>;
export function inProcess(endpoints: Readonly<Record<string, Endpoint>>, otherwise?: Send): Send {
  return async (name, request) => {
    if (Object.hasOwn(endpoints, name))
      return copy(await (endpoints[name] as Endpoint).handle(copy(request)));
    if (otherwise !== undefined) return otherwise(name, request);
    throw argument(
      "transactions",
      `There is no participant "${name}"; there are ${Object.keys(endpoints).join(", ")}.`,
    );
  };
}

/** What is used of a client of MQTT.js. */
export interface MqttClient {
  publishAsync(topic: string, payload: string): Promise<unknown>;
  subscribeAsync(topic: string): Promise<unknown>;
  on(event: "message", listener: (topic: string, payload: Uint8Array) => void): unknown;
}

/**
 * Answers requests on the topic `tardigrade/transactions/to/NAME` while the client is open. The broker
 * decides who may send them.
 */
export async function serveMqtt(client: MqttClient, name: string, endpoint: Endpoint): Promise<void> {
  await listen(client, topicOf("to", name), async ({ from, call, request }) => {
    const back = topicOf("back", from);
    const answer = await endpoint.handle(request).then(
      (reply) => ({ reply }),
      (error: unknown) => ({ error: reasonOf(error) }),
    );
    await client.publishAsync(back, JSON.stringify({ call, ...answer }));
  });
}

/** `from`: no other sender ever has it. */
export async function mqttSend(client: MqttClient, from: string): Promise<Send> {
  const waiting = new Map<number, PromiseWithResolvers<Reply>>();
  let calls = 0;
  await listen(client, topicOf("back", from), async ({ call, reply, error }) => {
    if (error === undefined) waiting.get(call)?.resolve(reply);
    else waiting.get(call)?.reject(new TardigradeError("COMMAND_FAILED", String(error)));
    waiting.delete(call);
  });
  return async (name, request) => {
    const [topic, call, answer] = [topicOf("to", name), ++calls, Promise.withResolvers<Reply>()];
    waiting.set(call, answer);
    waiting.delete(call - WAITING_MAX);
    client.publishAsync(topic, JSON.stringify({ from, call, request })).catch(answer.reject);
    return answer.promise;
  };
}

/** What cannot be read or answered is as good as lost, and is repeated. */
async function listen(
  client: MqttClient,
  wanted: string,
  take: (message: ReturnType<typeof JSON.parse>) => Promise<void>,
): Promise<void> {
  const read = async (payload: Uint8Array): Promise<void> =>
    take(JSON.parse(new TextDecoder().decode(payload)));
  // The client's events have the context of whoever has opened its connection.
  client.on(
    "message",
    (topic, payload) => topic === wanted && within(noContext(), read, payload).catch(ignoring(OUTAGES)),
  );
  await client.subscribeAsync(wanted);
}

function topicOf(way: "to" | "back", name: string): string {
  if (typeof name === "string" && LEVEL.test(name)) return `${TOPICS}/${way}/${name}`;
  throw argument("transactions", "Over MQTT a name has 1 to 128 letters, digits and _.:-");
}

const copy = <T>(value: T): T => JSON.parse(JSON.stringify(value));
