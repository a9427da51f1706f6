/**
 * An "off" may be waiting at the gateway while the boards have no power. So a board with shared settings begins no duty until its
 * gateway has had time to send them. A group needs no gateway, so only a board that has reached one in its last start waits.
 * It asks the question of first-start.ts, which every gateway answers.
 *
 * Later versions must read the saved entry. Its name is "#gateway", and its value is whether a gateway has answered.
 */
import { putOffDuty } from "../../library/primitives";
import { Packet } from "../app-data.ts";
import { START, waitsForSettings } from "../first-start.ts";
import { onRequest } from "../requests.ts";
import { loadValue, SavedValue } from "../saved-value.ts";

/** A board with Wi-Fi has connected by then, if it can. */
const PATIENCE_MS = 20_000;
const ASK_EVERY_MS = 500;
/** The gateway sends its decisions within 2 s of a board's hello. */
const DECISIONS_MS = 2500;

export function waitForGateway(): void {
  const hadGateway = loadValue("#gateway", false) as boolean;
  const saved = new SavedValue("#gateway", hadGateway);
  let leftMs = PATIENCE_MS;
  if (hadGateway) putOffDuty(PATIENCE_MS + DECISIONS_MS);
  const timer = setInterval(() => {
    leftMs -= ASK_EVERY_MS;
    if (leftMs <= 0) end(false);
    // A board that waits for its settings asks anyway.
    else if (!waitsForSettings()) new Packet(START, 1).send();
  }, ASK_EVERY_MS);
  const end = (hasGateway: boolean): void => {
    clearInterval(timer);
    leftMs = 0;
    putOffDuty(hasGateway ? DECISIONS_MS : 0);
    saved.save(hasGateway);
  };
  onRequest(START, 0, () => {
    if (leftMs > 0) end(true);
  });
}
