/** One MQTT connection of the edge node: waits for the primary host, is born, follows the log, and dies. */

import { guarded } from "../../../io/boundary.ts";
import { parseOutsideJson } from "../../../io/outside-json.ts";
import type { ConnectOnce, MqttSession } from "../../../io/seams.ts";
import { decodeRecord } from "../../data/ingest/record.ts";
import { entriesOf, readingsOf } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { UnsetClockWait } from "../forwarding/unset-clock-wait.ts";
import { type Device, EdgeNode, type NodeMessage, nodeDeath, REBIRTH } from "./edge-node.ts";
import { decodePayload, encodePayload } from "./payload.ts";

const NAMESPACE = "spBv1.0";
const READ_BYTES = 64 * 1024;
/** Between two looks at the log, and so the most that a reading waits. */
const PAUSE_MS = 100;
/** A broker sends the retained STATE at once. After this time, the host is looked for at the next broker. */
const HOST_MS = 3000;

export interface SparkplugOptions {
  /** Each session uses the next one. */
  readonly servers: readonly ConnectOnce[];
  readonly group: string;
  readonly node: string;
  /** Nothing is sent while that host is offline. */
  readonly primaryHost?: string;
}

export class NodeSession {
  readonly #host: GatewayHost;
  readonly #options: SparkplugOptions;
  readonly #node = new EdgeNode();
  readonly #bdSeq: number;
  readonly #unset: UnsetClockWait;
  #next: number;
  #state: "waiting" | "due" | "born" | "over";
  #hostTimestamp = 0;
  /** Devices may have come or gone. */
  isStale = true;

  constructor(
    host: GatewayHost,
    options: SparkplugOptions,
    from: { readonly offset: number; readonly bdSeq: number },
    unset: UnsetClockWait,
  ) {
    this.#unset = unset;
    this.#host = host;
    this.#options = options;
    this.#bdSeq = from.bdSeq;
    this.#next = from.offset;
    this.#state = options.primaryHost === undefined ? "due" : "waiting";
  }

  /** The log is sent up to there; undefined while nobody listens. */
  get sent(): number | undefined {
    return this.#state === "born" ? this.#next : undefined;
  }

  /** Rejects when the connection fails. */
  async run(connect: ConnectOnce, signal: AbortSignal): Promise<void> {
    const { servers, group, node, primaryHost } = this.#options;
    const { clock, ownership } = this.#host;
    const will = this.#packetOf(nodeDeath(this.#bdSeq));
    const mqtt = await connect({ will, signal });
    const subscribe = (topic: string, handle: (payload: Uint8Array) => void): Promise<void> =>
      mqtt.subscribe(
        topic,
        guarded(handle, {
          reports: this.#host.monitor,
          component: "sparkplug",
          senderOf: () => `the broker on "${topic}"`,
        }),
      );
    try {
      await subscribe(`${NAMESPACE}/${group}/NCMD/${node}`, (payload) => this.#command(payload));
      if (primaryHost !== undefined)
        await subscribe(`${NAMESPACE}/STATE/${primaryHost}`, (payload) => this.#hostState(payload));
      const leaveMs = servers.length > 1 ? clock.monotonicMs() + HOST_MS : Number.POSITIVE_INFINITY;
      while (mqtt.isOpen && !signal.aborted && ownership.isSpokesman && this.#state !== "over") {
        if (this.#state === "waiting" && clock.monotonicMs() > leaveMs) break;
        const hasMore = this.#state !== "waiting" && (await this.#step(mqtt));
        await new Promise<void>((resolve) => clock.alarm(hasMore ? 0 : PAUSE_MS, resolve));
      }
      // [tck-id-operational-behavior-edge-node-intentional-disconnect-ndeath]
      await mqtt.publish(will);
    } finally {
      this.#state = "over";
      await mqtt.end();
    }
  }

  /** True when the log has more. */
  async #step(mqtt: MqttSession): Promise<boolean> {
    const nowMs = Math.round(this.#host.clock.wallMs());
    const send = (messages: Iterable<NodeMessage>) =>
      Promise.all(Array.from(messages, (one) => mqtt.publish(this.#packetOf(one))));
    if (this.#state === "due") {
      this.#state = "born";
      await send([this.#node.birth(this.#bdSeq, nowMs), ...this.#node.living(this.#living(), nowMs)]);
    }
    const { messages, next, hasMore } = await this.#read(nowMs);
    await send(messages);
    this.#next = next;
    // A device that has gone lives until its backlog is sent.
    if (this.isStale && !hasMore) {
      this.isStale = false;
      await send(this.#node.living(this.#living(), nowMs));
    }
    return hasMore;
  }

  /** Behind the projection, which knows the names and times of readings. */
  async #read(nowMs: number): Promise<{ messages: NodeMessage[]; next: number; hasMore: boolean }> {
    const { log, projection, queries, monitor } = this.#host;
    const messages: NodeMessage[] = [];
    if (this.#next > projection.applied) return { messages, next: this.#next, hasMore: false };
    if (this.#next < log.start) {
      const message =
        "Retention (store.retentionMb) deleted readings from the log before they were sent to the " +
        "Sparkplug host. You can still get them with `tardi export`.";
      monitor.report("FORWARD_BLOCKED", { component: "sparkplug", message });
    }
    const end = log.syncedEnd;
    const page = await log.read(this.#next, READ_BYTES, (_offset, bytes) => {
      const message = `${bytes} bytes of the log are damaged, so the Sparkplug host does not get their readings. Check the disk.`;
      monitor.report("LOG_DAMAGED", { component: "sparkplug", message });
    });
    for (const { offset, payload } of page.records) {
      if (offset > projection.applied) return { messages, next: offset, hasMore: false };
      const record = decodeRecord(payload);
      if (this.#unset.holds(record)) return { messages, next: offset, hasMore: false };
      const { device: id, body, origin, wallMs, context } = record;
      const message = body.type === "message" ? body.message : undefined;
      if (message?.kind !== "telemetry" && message?.kind !== "shadow") continue;
      const [row, summary] = [this.#host.row(id), queries.device(id)];
      if (row === undefined || summary === undefined) continue;
      const device = { ...summary, reported: row.reported.entries };
      const { interpreter, runs } = projection;
      if (message.kind === "shadow") {
        const timeMs = wallMs + (interpreter.correctionOf({ context })?.correctionMs ?? 0);
        messages.push(...this.#node.states(device, { entries: entriesOf(message.entries), timeMs }, nowMs));
      } else if (message.readings.length > 0) {
        const boot = interpreter.bootOf(row, message, { context, source: runs.sourceAt(offset, origin) });
        messages.push(...this.#node.data(device, readingsOf(row, boot, message), nowMs));
      }
    }
    return { messages, next: page.next, hasMore: page.records.length > 0 && page.next < end };
  }

  /** Whether another node's device is there, the site's alerts say. */
  #living(): readonly Device[] {
    const { queries } = this.#host;
    const silent = new Set(
      queries
        .alerts()
        .flatMap(({ code, clearedMs, devices = [] }) =>
          code === "DEVICE_SILENT" && clearedMs === undefined ? devices : [],
        ),
    );
    return queries
      .devices()
      .filter(({ id, state, servedBy }) => (servedBy === undefined ? state === "online" : !silent.has(id)))
      .map((device) => ({ ...device, reported: this.#host.row(device.id)?.reported.entries ?? {} }));
  }

  #command(payload: Uint8Array): void {
    const isRebirth = decodePayload(payload).metrics.some(
      ({ name, booleanValue }) => name === REBIRTH && booleanValue,
    );
    if (isRebirth && this.#state === "born") this.#state = "due";
  }

  #hostState(payload: Uint8Array): void {
    const { online, timestamp = this.#hostTimestamp } = stateOf(payload);
    // The late will of an earlier connection of the host.
    if (typeof online !== "boolean" || typeof timestamp !== "number" || timestamp < this.#hostTimestamp)
      return;
    this.#hostTimestamp = timestamp;
    if (this.#state === "waiting") this.#state = online ? "due" : "waiting";
    else if (!online) this.#state = "over";
  }

  #packetOf({ type, device, payload }: NodeMessage): { topic: string; payload: Uint8Array } {
    const { group, node } = this.#options;
    return {
      topic: [NAMESPACE, group, type, node, device ?? []].flat().join("/"),
      payload: encodePayload(payload),
    };
  }
}

function stateOf(payload: Uint8Array): { readonly online?: unknown; readonly timestamp?: unknown } {
  try {
    return Object(parseOutsideJson(new TextDecoder().decode(payload)));
  } catch {
    return {};
  }
}
