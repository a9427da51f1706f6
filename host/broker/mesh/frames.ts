/**
 * What linked brokers say to each other. A broker dials each other one and sends on that connection; only
 * answers come back on it. Kinds and fields that a later version adds are passed over.
 */
import type { Stamp } from "../message.ts";
import type { Published } from "../router.ts";

/** The client as the broker that checked its log-in and the topic rules knows it. */
export interface Publisher {
  readonly clientId: string;
  readonly sender: string;
  readonly address: string;
}

export interface Envelope {
  readonly packet: Published;
  readonly isForGateway: boolean;
  readonly isForClients: boolean;
  /** Absent where a gateway published it. */
  readonly publisher?: Publisher | undefined;
  /** Present on a retained message. */
  readonly stamp?: Stamp | undefined;
  /** Present on a will: when its connection began. */
  readonly connected?: Stamp | undefined;
  /** Shared subscriptions for which the receiver was chosen. */
  readonly groups?: readonly string[];
  /** The node that the publisher is connected to stores the readings, so the receiver must not. */
  readonly isStoredAtEntry?: boolean;
  /** Its publisher does not wait for the acknowledgement. */
  readonly isPatient?: boolean;
}

/** Each node states it in `alive`. A node of 0.7.0 would otherwise leave the readings to the device's owner. */
export const LINK_VERSION = 2;

export type Frame =
  /** `run` differs from start to start; sequence numbers count within it. */
  | readonly ["hello", from: string, to: string, run: string, filters: readonly string[]]
  | readonly ["heartbeat", time: number, url: string | undefined]
  | readonly ["subscribe", filter: string]
  | readonly ["unsubscribe", filter: string]
  | readonly ["connected", clientId: string, stamp: Stamp]
  /** Sequence number 0 is neither acknowledged nor repeated. */
  | readonly ["publish", sequence: number, ageMs: number, envelope: Envelope]
  | readonly ["have", topics: readonly (readonly [topic: string, stamp: Stamp])[]]
  | readonly ["retained", packet: Published, stamp: Stamp, isStored: boolean]
  // Answers.
  | readonly ["alive", version: number]
  | readonly ["ack", sequence: number]
  | readonly ["want", topics: readonly string[]];
