/** A topic that a discovery message asks the gateway to read, or to send commands to. */
export interface NamedTopic {
  readonly topic: string;
  readonly isCommand: boolean;
  /** The devices with these ids need no grant for it. */
  readonly owners?: readonly string[];
}
export type NamedTopics = (topic: string, payload: Uint8Array) => readonly NamedTopic[];
