/** What the session and sleep need to know about the backlog. flash/backlog.ts keeps it up to date. */

let hasMessages: bool = false;
let isHelloOutdated: bool = false;

export function backlogHasMessages(): bool {
  return hasMessages;
}
/** Returns true if messages have moved to flash since the last hello. */
export function backlogNeedsHello(): bool {
  return isHelloOutdated;
}

export function backlogFilled(): void {
  hasMessages = true;
  isHelloOutdated = true;
}
export function backlogEmptied(): void {
  hasMessages = false;
}
/** A hello is being sent. Returns whether it must announce a backlog. */
export function backlogGreets(): bool {
  isHelloOutdated = false;
  return hasMessages;
}
