/** What `tardi start` is told. */

export interface StartOptions {
  /** Seconds; endless without. */
  readonly for?: number;
  readonly report?: string;
  readonly port: number;
  readonly httpPort: number;
  readonly virtual: number;
  /** Emulated Picos. */
  readonly pico: number;
  /** An emulated Arduino Uno with Firmata. */
  readonly uno: boolean;
  /** The weather station, on one more virtual board. */
  readonly weather: boolean;
  /** A group of three boards with two pumps. */
  readonly group: boolean;
  /** With `killGateway`, one more board, whose app is crashed. */
  readonly crash: boolean;
  /** So many runs of `config apply`; it ends after the last. */
  readonly apply?: number;
  /** Two rollouts; it ends after the second. */
  readonly rollout?: boolean;
  readonly killGateway?: number;
  /** More than one: a site whose gateways copy each other's logs. */
  readonly gateways: number;
  /** What says who serves which device, where there are several. */
  readonly coordination: "store" | "etcd";
  /** The gateways are nodes, each with its own broker and node of the store. */
  readonly ownBrokers?: boolean;
  readonly csv: string;
  readonly columns: readonly { readonly column: string; readonly low: number; readonly high: number }[];
  readonly app: string;
  readonly site: string;
  /** Kept when given, else a temporary folder that is removed. */
  readonly data?: string;
  readonly json?: boolean;
}
