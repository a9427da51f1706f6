/** A client as the rules and the gateway know it. */
export interface Identity {
  readonly id: string;
  /** Principal that the embedding program gave it. */
  readonly principal: unknown;
  readonly sender: string;
  readonly address: string;
  /** See BrokerRules.tagsOf(). */
  readonly tags?: readonly string[] | undefined;
}
