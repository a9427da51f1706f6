/**
 * What coordinators and participants say to each other, as JSON. Any request may be lost, late or repeated.
 */

export type Decision = "committed" | "aborted";
export type Protocol = "saga" | "tcc" | "2pc" | "3pc";

/** One participant's part in a transaction. */
export interface Branch {
  /** The participant's address for `send`, which is a name or a URL. */
  readonly participant: string;
  /** Data for the participant's handlers, which must be serialisable as JSON. */
  readonly data?: unknown;
}

export interface Address {
  readonly id: string;
  /** The branch's place in the transaction. */
  readonly branch: number;
  /** What is not prepared by then is aborted; ms since 1970. */
  readonly deadlineMs: number;
}

export interface Prepare extends Address {
  readonly type: "prepare";
  readonly protocol: Protocol;
  readonly data?: unknown;
  /** Sagas: what the step before gave. */
  readonly previous?: unknown;
  /** 2PC and 3PC: all participants, for when the coordinator is silent. */
  readonly peers?: readonly string[] | undefined;
}

/** `trace` is the sender's trace context as headers, such as `traceparent`, if the sender is traced. */
export type Request = { readonly trace?: Readonly<Record<string, string>> } & (
  | Prepare
  | (Address & { readonly type: "decide"; readonly decision: Decision; readonly data?: unknown })
  /** With a ballot: promise to accept no lower one. */
  | (Address & { readonly type: "inquire"; readonly ballot?: number })
  /** 3PC's pre-commit, or pre-abort. */
  | (Address & { readonly type: "accept"; readonly ballot: number; readonly decision: Decision })
  /** Choreography: to the next service, and back to the one before. */
  | (Address & { readonly type: "pass"; readonly route: readonly Branch[]; readonly previous?: unknown })
  | (Address & {
      readonly type: "return";
      readonly decision: Decision;
      readonly reason?: string | undefined;
    })
);

export interface Reply {
  /**
   * The transaction's state at the participant. "forgotten" means that it ended long ago or never arrived.
   */
  readonly state: "prepared" | Decision | "forgotten";
  readonly result?: unknown;
  readonly reason?: string | undefined;
  /** Whether the participant promised or accepted the ballot. */
  readonly granted?: boolean;
  readonly promised?: number | undefined;
  readonly accepted?: { readonly ballot: number; readonly decision: Decision } | undefined;
}

/**
 * Sends a request to a participant. It must reject if there is no reply, and the request is then repeated.
 */
export type Send<Services = unknown> = ((participant: string, request: Request) => Promise<Reply>) & {
  /** The participants by name. This exists only for the type checker. */
  readonly services?: Services;
};

export interface Endpoint<Data = unknown, Result = unknown> {
  /** What `prepare` takes and returns. This exists only for the type checker. */
  readonly types?: { readonly data: Data; readonly result: Result };
  /** Handles a request. Rejects with REQUEST_INVALID, or with the error that a handler or the store threw. */
  handle(request: Request): Promise<Reply>;
}

export const ID = /^[\w.:-]{1,128}$/;

export function isDecision(state: unknown): state is Decision {
  return state === "committed" || state === "aborted";
}

export function isRequest(value: unknown): value is Request {
  const { type, id, branch, deadlineMs, decision, ballot = 0, route, peers = [] } = Object(value);
  if (
    typeof id !== "string" ||
    !ID.test(id) ||
    ![branch, ballot].every((one) => Number.isSafeInteger(one) && one >= 0)
  )
    return false;
  if (!Number.isFinite(deadlineMs)) return false;
  if (type === "pass") return Array.isArray(route) && branch < route.length && route.every(isBranch);
  if (type === "prepare") return Array.isArray(peers);
  return type === "inquire" || (["decide", "accept", "return"].includes(type) && isDecision(decision));
}

export function isBranch(value: unknown): value is Branch {
  return typeof Object(value).participant === "string";
}

export function reasonOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).slice(0, 500);
}
