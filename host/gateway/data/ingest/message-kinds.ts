/**
 * Each kind of message, and how a gateway takes it. What a numbered kind does to the state and what is
 * forwarded of it stand in tables by the same kinds (state/apply-message.ts,
 * host/gateway/services/forwarding/forwarder-message.ts), so a new kind does not compile before each of them knows it.
 */
import type { Message } from "../../../../protocols/messages.generated.ts";

/**
 * - greeting: opens a session.
 * - short greeting: stands for a greeting, and for the reports that follow one.
 * - numbered: in order, once, and acknowledged when it is on the disk.
 * - newest: has no number; the last one counts.
 * - backlog: carries a numbered one that a board has kept in flash.
 * - ours: only a gateway sends it.
 */
export type Route = "greeting" | "short greeting" | "numbered" | "newest" | "backlog" | "ours";

export const ROUTES = {
  hello: "greeting",
  shortHello: "short greeting",
  telemetry: "numbered",
  event: "numbered",
  log: "numbered",
  error: "numbered",
  drop: "numbered",
  pinStatus: "newest",
  resources: "newest",
  shadow: "newest",
  commandResult: "newest",
  commandProgress: "newest",
  updateStatus: "newest",
  topic: "newest",
  appData: "newest",
  sleep: "newest",
  backlog: "backlog",
  welcome: "ours",
  helloRequest: "ours",
  command: "ours",
  durableAck: "ours",
  linkReceipt: "ours",
  hold: "ours",
  update: "ours",
  // Boards send these two only where enrolment stands before ingest.
  handshake: "ours",
  sealed: "ours",
} as const satisfies Record<Message["kind"], Route>;

type KindOf<Wanted extends Route> = {
  [Kind in Message["kind"]]: (typeof ROUTES)[Kind] extends Wanted ? Kind : never;
}[Message["kind"]];

export type MessageOf<Kind extends Message["kind"]> = Extract<Message, { readonly kind: Kind }>;
export type NumberedKind = KindOf<"numbered">;
export type NewestKind = KindOf<"newest">;

/** Narrows to the messages of a route. */
export function isTaken<Wanted extends Route>(
  message: Message,
  route: Wanted,
): message is MessageOf<KindOf<Wanted>> {
  return ROUTES[message.kind] === route;
}
