/**
 * The nodes of a site tell each other through the broker whether they can serve devices. A heartbeat takes
 * the path that devices' messages take, and it needs no majority. So it shows whether a message that one node
 * leaves to another will arrive and be stored there.
 */
import { Type } from "typebox";
import { Compile, type Validator } from "typebox/compile";
import { bridgeTopic } from "../../../../protocols/topic.ts";
import { parseOutsideJson } from "../../../io/outside-json.ts";
import type { Broker, Clock, Dispose } from "../../../io/seams.ts";

const BEAT_MS = 1_000;
/** A node counts as unreachable after this long without a heartbeat. */
export const SILENT_MS = 3_000;
const NODES_MAX = 64;
const BEAT_BYTES_MAX = 16_384;
const NEVER = Number.NEGATIVE_INFINITY;

/**
 * - serving: the node serves all devices that it owns.
 * - handover: it has a lease, but may not serve its new devices yet.
 * - no-lease: it owns nothing, but can store.
 * - full: it cannot store.
 */
export type NodeStatus = "serving" | "handover" | "no-lease" | "full";

export interface OwnBeat {
  readonly node: string;
  readonly status: NodeStatus;
  /** The nodes among which the devices are divided, as far as this node knows. */
  readonly members: readonly string[];
}

interface Beat extends OwnBeat {
  /** The nodes whose heartbeats the sender receives. */
  readonly hears: readonly string[];
  readonly uptimeMs: number;
}

/** What is known of a node. All times are by this node's monotonic clock. */
export interface NodeView extends OwnBeat {
  readonly heardMs: number;
  readonly startedMs: number;
  /** When it last had a lease, room on its disk and a working link in both directions. */
  readonly ableMs: number;
  /** Since when that has held without a break. */
  readonly ableSinceMs: number;
  /** When it was last able and had finished its handover. */
  readonly servingMs: number;
}

export class Heartbeats {
  readonly #broker: Broker;
  readonly #clock: Clock;
  readonly #topic: string;
  readonly #own: () => OwnBeat;
  readonly #nodes = new Map<string, NodeView>();
  readonly #startedMs: number;
  #sent = { text: "", atMs: NEVER };
  #isBrokerUp = true;
  /** When the broker last delivered a heartbeat, which may be this node's own. */
  #receivedMs: number | undefined;
  /** Since when each member has held its lease without being heard. */
  #cutOffSinceMs: ReadonlyMap<string, number> = new Map();

  constructor(options: {
    readonly site: string;
    readonly broker: Broker;
    readonly clock: Clock;
    readonly own: () => OwnBeat;
  }) {
    this.#broker = options.broker;
    this.#clock = options.clock;
    this.#topic = bridgeTopic(options.site, "heartbeat");
    this.#own = options.own;
    this.#startedMs = options.clock.monotonicMs();
  }

  async subscribe(): Promise<readonly Dispose[]> {
    return [
      await this.#broker.subscribe(this.#topic, ({ payload }) => this.#receive(payload), {
        isRepeated: true,
      }),
      this.#broker.onState((isUp) => {
        this.#isBrokerUp = isUp;
        if (isUp) this.#receivedMs = undefined;
      }),
    ];
  }

  /** Returns undefined for a node that has sent no heartbeat yet. This node is among the others. */
  of(node: string): NodeView | undefined {
    return this.#nodes.get(node);
  }

  /** The nodes that are reachable now, this one included. */
  get reachable(): readonly NodeView[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#nodes.values()].filter(({ heardMs }) => nowMs - heardMs < SILENT_MS);
  }

  /** For how long a heartbeat has been due in vain. The broker has delivered nothing in that time. */
  get overdueMs(): number {
    const nowMs = this.#clock.monotonicMs();
    return Math.max(nowMs - (this.#receivedMs ?? nowMs) - BEAT_MS, 0);
  }

  /** Returns for how long a node has held its lease without reaching the broker. */
  cutOffForMs(node: string): number {
    const nowMs = this.#clock.monotonicMs();
    return nowMs - (this.#cutOffSinceMs.get(node) ?? nowMs);
  }

  /** Sends a heartbeat if one is due or the node's status has changed. */
  tick(): void {
    const nowMs = this.#clock.monotonicMs();
    const own = this.#own();
    this.#note({ ...own, hears: [own.node], uptimeMs: nowMs - this.#startedMs }, own.node);
    const beat = { ...own, hears: this.reachable.map(({ node }) => node) };
    // While its own connection is down, this node cannot tell who else has one.
    const unheard = this.#isBrokerUp ? own.members.filter((node) => !beat.hears.includes(node)) : [];
    this.#cutOffSinceMs = new Map(unheard.map((node) => [node, this.#cutOffSinceMs.get(node) ?? nowMs]));
    const text = JSON.stringify(beat);
    if (text === this.#sent.text && nowMs - this.#sent.atMs < BEAT_MS) return;
    this.#sent = { text, atMs: nowMs };
    const uptimeMs = Math.round(nowMs - this.#startedMs);
    this.#broker.publish(this.#topic, JSON.stringify({ ...beat, uptimeMs }));
  }

  #receive(payload: Uint8Array): void {
    this.#receivedMs = this.#clock.monotonicMs();
    const beat = parseBeat(payload);
    const { node: own } = this.#own();
    if (beat === undefined || beat.node === own) return;
    if (this.#nodes.has(beat.node) || this.#nodes.size < NODES_MAX) this.#note(beat, own);
  }

  #note({ node, status, members, hears, uptimeMs }: Beat, own: string): void {
    const nowMs = this.#clock.monotonicMs();
    const { ableMs = NEVER, ableSinceMs = nowMs, servingMs = NEVER } = this.#nodes.get(node) ?? {};
    const isAble = (status === "serving" || status === "handover") && hears.includes(own);
    this.#nodes.set(node, {
      node,
      status,
      members,
      heardMs: nowMs,
      startedMs: nowMs - uptimeMs,
      ableMs: isAble ? nowMs : ableMs,
      ableSinceMs: isAble && nowMs - ableMs < SILENT_MS ? ableSinceMs : nowMs,
      servingMs: isAble && status === "serving" ? nowMs : servingMs,
    });
  }
}

const Names = Type.Array(Type.String());
const BeatSchema = Type.Object({
  node: Type.String(),
  status: Type.String(),
  members: Names,
  hears: Names,
  uptimeMs: Type.Number(),
});

/** It is compiled at its first use, because a single gateway has no heartbeats. */
let validator: Validator | undefined;

/** An external broker may let anybody publish on the topic. */
function parseBeat(payload: Uint8Array): Beat | undefined {
  if (payload.length > BEAT_BYTES_MAX) return undefined;
  try {
    const beat = parseOutsideJson(new TextDecoder().decode(payload));
    validator ??= Compile(BeatSchema);
    return validator.Check(beat) ? (beat as Beat) : undefined;
  } catch {
    return undefined;
  }
}
