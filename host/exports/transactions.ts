/**
 * `tardigrade/transactions`: sagas, TCC, 2PC and 3PC across services, and an event log. The guide is
 * docs/library/transactions.md.
 */
import { mkdir } from "node:fs/promises";
import type { RequestListener } from "node:http";
import { resolve } from "node:path";
import { FolderStore } from "../cluster/records/folder-store.ts";
import type { Store } from "../cluster/records/store.ts";
import { checkOptions } from "../core/policy/options.ts";
import { argument } from "../core/policy/policy.ts";
import { systemClock } from "../io/clock.ts";
import { nodeDisk } from "../io/disk.ts";
import { type HttpOptions, jsonClient, jsonListener } from "../io/http/json-calls.ts";
import { systemRandom } from "../io/random.ts";
import { SagaService, type SagaServiceOptions } from "../library/transactions/choreography.ts";
import { EventLog, type EventLogOptions } from "../library/transactions/event-log.ts";
import { type MqttClient, mqttSend } from "../library/transactions/transports.ts";
import { Coordinator } from "../transactions/coordinator.ts";
import type { Endpoint, Request, Send } from "../transactions/messages.ts";
import { Participant, type ParticipantOptions } from "../transactions/participant.ts";
import type { Seams } from "../transactions/runtime.ts";
import type { ParkingOptions } from "../transactions/transaction.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export { clusterStore, type Store } from "../cluster/records/store.ts";
export type { HttpOptions } from "../io/http/json-calls.ts";
export type { SagaService } from "../library/transactions/choreography.ts";
export type {
  AppendOptions,
  EventLog,
  EventLogOptions,
  NewEvent,
  Projected,
  Projection,
  StoredEvent,
} from "../library/transactions/event-log.ts";
export { inProcess, serveMqtt } from "../library/transactions/transports.ts";
export type { Coordinator, Try } from "../transactions/coordinator.ts";
export type { Branch, Endpoint, Reply, Request, Send } from "../transactions/messages.ts";
export {
  type Call,
  type Participant,
  type ParticipantOptions,
  Refusal,
} from "../transactions/participant.ts";
export type { CommonOptions } from "../transactions/runtime.ts";
export type { ParkingOptions, Transaction, TransactionOptions } from "../transactions/transaction.ts";

const COMMON = {
  store: "object",
  send: "function",
  callMs: "number",
  keepMs: "number",
  retryMsMax: "number",
  onError: "function",
};
const PARKING = { ...COMMON, parkMs: "number", onParked: "function" };
const HANDLERS = {
  ...COMMON,
  name: "string",
  prepare: "function",
  commit: "function",
  abort: "function",
  doubtMs: "number",
};

/**
 * Opens a store in a folder. One process at a time can use it, and holds all of it in memory (at most 512
 * MB). Rejects with LOG_LOCKED if another process has it open.
 */
export async function folderStore(
  folder: string,
): Promise<Store & AsyncDisposable & { close(): Promise<void> }> {
  await mkdir(folder, { recursive: true });
  return FolderStore.open({ ...seams(), disk: nodeDisk(resolve(folder)), folder: "log" });
}

/** Opens a coordinator, which resumes the unfinished transactions in its store. */
export async function openCoordinator<Services = unknown>(
  options: ParkingOptions & { readonly send: Send<Services> },
): Promise<Coordinator<Services>> {
  const coordinator = new Coordinator<Services>(seams(), checked(options, PARKING, ["send"]));
  await coordinator.recover().catch((error: unknown) => {
    coordinator.close();
    throw error;
  });
  return coordinator;
}

/**
 * Creates a participant. With the option `send`, it asks the other participants for the outcome of a 2PC or
 * 3PC transaction when the coordinator does not respond.
 */
export function participant<Data, Result = unknown>(
  options: ParticipantOptions<Data, Result>,
): Participant<Data, Result> {
  return new Participant(seams(), checked(options, HANDLERS, ["name", "prepare"]));
}

/** Creates a participant that passes each saga on to the next service itself, without a coordinator. */
export function sagaService<Data, Result = unknown, Services = unknown>(
  options: SagaServiceOptions<Data, Result> & { readonly send: Send<Services> },
): SagaService<Data, Result, Services> {
  return new SagaService(seams(), checked(options, { ...HANDLERS, ...PARKING }, ["name", "prepare", "send"]));
}

/** Creates a log of event streams, with snapshots, projections and upcasters. */
export function eventLog(options: EventLogOptions): EventLog {
  return new EventLog(
    systemClock(),
    checked(options, { store: "object", upcasters: "object", snapshotEvery: "number" }, []),
  );
}

/** Returns a `send` function that uses HTTP. Each participant is named by its URL. */
export function overHttp<Services = unknown>(options: HttpOptions = {}): Send<Services> {
  checkOptions("transactions", options, { token: "string" });
  return jsonClient(options) as Send<Services>;
}

/** Returns a request listener that serves `endpoint`, for `createServer()` of node:http or node:https. */
export function httpListener(endpoint: Endpoint, options: HttpOptions = {}): RequestListener {
  checkOptions("transactions", options, { token: "string" });
  return jsonListener((request) => endpoint.handle(request as Request), options);
}

/** Returns a `send` function that uses MQTT. Each participant has the name that was given to serveMqtt(). */
export function overMqtt<Services = unknown>(client: MqttClient): Promise<Send<Services>> {
  return mqttSend(client, crypto.randomUUID()) as Promise<Send<Services>>;
}

function checked<T extends { readonly store: Store }>(
  options: T,
  kinds: object,
  needed: readonly (keyof T & string)[],
): T {
  checkOptions("transactions", options, kinds);
  if (typeof options.store?.swap !== "function")
    throw argument("transactions", "store is `await folderStore(path)` or `clusterStore(kv, name)`.");
  for (const name of needed)
    if (!options[name]) throw argument("transactions", `The option ${name} is missing.`);
  for (const [name, value] of Object.entries(options))
    if (typeof value === "number" && !(value >= 1))
      throw argument("transactions", `${name} must be 1 or more, not ${value}.`);
  return options;
}

function seams(): Seams {
  return { clock: systemClock(), random: systemRandom() };
}
