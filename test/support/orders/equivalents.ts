/**
 * All orders of three events take more than an hour to play. Many of them show the gateway the same as another order
 * does, because their events happen while nobody listens. This module finds those, and README.md lists its rules.
 */
import { downAfter, type Event, enumerate, type Setting, type Story } from "./orders.ts";

/** What each of these events changes. Events that change different things can swap places if nobody hears them. */
const CHANGES: Partial<Record<Event, string>> = {
  wet: "sensor",
  dry: "sensor",
  "sensor-restart": "sensor",
  late: "sensor",
  press: "load",
  "load-restart": "load",
};

/** Lists the stories of `enumerate()` without those for which another stands. Shorter ones than three all stay. */
export function enumerateDistinct(setting: Setting, length: number, first: readonly Event[] = []): Story[] {
  return enumerate(setting, length, first).filter(({ steps }) => {
    const events = steps.map(({ event }) => event);
    return events.length < 3 || !events.some((_, at) => hasEquivalent(setting, events, at));
  });
}

/** Returns whether another order plays the same, which lacks this event, replaces it, or has it later. */
function hasEquivalent({ family, broker }: Setting, events: readonly Event[], at: number): boolean {
  const [event, next] = events.slice(at) as [Event, Event | undefined];
  const down = downAfter(events.slice(0, at));
  const isAway = down.includes("gateway");
  const hasNoBroker = broker === "embedded" ? isAway : down.includes("broker");
  const isUnheard = hasNoBroker || down.includes("bridge");

  if (event === "settings" && isAway) return true;
  if (event === "busy" && (isAway || next === "busy") && next !== "gateway-return" && next !== "restore")
    return true;
  if (event === "late" && (hasNoBroker || (isUnheard && family !== "zigbee-ha"))) return true;
  if (event === "bridge-stop" && family === "discovered") return true;
  if (isUnheard && event === next && event.endsWith("-restart")) return true;
  if (isUnheard && CHANGES[event] === "sensor" && next !== undefined && CHANGES[next] === "load") return true;
  // The disk of a gateway that is away matters only when that returns.
  if (event === "full-disk" && isAway && next !== undefined && next !== "gateway-return") return true;
  // A restore replaces all that the gateway has stored, and ends the gateway as a crash does.
  return next === "restore" && (event === "settings" || event === "restore" || event === "gateway-crash");
}
