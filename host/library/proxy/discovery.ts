/**
 * Which node offers which services, by the site's store. What is known stays while the store is away.
 *
 *   services/NODE/RUN  under a lease: the port of its proxy and the names of its services, as JSON
 *   services/ANY       from another program: an instance's `url` and its `services`, as JSON
 */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { Coordination, Entry, Lease } from "../../cluster/coordination/coordination.ts";
import { follow } from "../../cluster/coordination/followed.ts";
import type { Clock, Dispose } from "../../io/seams.ts";

const PREFIX = "services/";
const AGAIN_MS = 1_000;

export interface Offer {
  readonly box: string;
  readonly port: number;
  readonly services: readonly string[];
}

/** An instance that has registered itself, and that proxies call directly. */
export interface Registration {
  readonly url: string;
  readonly services: readonly string[];
}

export interface Parts {
  readonly coordination: Coordination;
  readonly clock: Clock;
}

export function followOffers(
  parts: Parts,
  onOffers: (offers: readonly (Offer | Registration)[]) => void,
): Dispose {
  return follow(parts, PREFIX, (entries) => onOffers(entries.flatMap(offerOf)));
}

/**
 * Keeps the store told of what `offer` gives, until the coordination is closed. `run` tells apart two
 * proxies of a node, of which one takes over from the other.
 */
export function announce(parts: Parts, run: string, offer: () => Offer): Dispose {
  return keepPublished(parts, `${PREFIX}${offer().box}/${run}`, offer);
}

/** Keeps the JSON of what `value` returns at a key, under a lease. */
export function keepPublished({ coordination, clock }: Parts, key: string, value: () => unknown): Dispose {
  let lease: Lease | undefined;
  let told = "";
  let isClosed = false;
  let stop: Dispose = () => undefined;
  const tell = async (): Promise<void> => {
    if (!lease?.isHeld) [lease, told] = [await coordination.lease(), ""];
    const text = JSON.stringify(value());
    if (text !== told) await coordination.put(key, new TextEncoder().encode(text), { lease });
    told = text;
  };
  const look = async (): Promise<void> => {
    // The store is away: the next look tries again.
    await tell().catch(ignoring(OUTAGES));
    if (!isClosed) stop = clock.alarm(AGAIN_MS, () => void look(), { background: true });
  };
  void look();
  return () => {
    isClosed = true;
    stop();
  };
}

/** Anybody with the store's key can write there: what is no offer is passed over. */
function offerOf(entry: Entry): (Offer | Registration)[] {
  const { box: node, port, url, services } = jsonOf(entry);
  if (!Array.isArray(services)) return [];
  if (typeof url === "string" && /^https?:\/\/[^\s/?#@]+\/?$/.test(url) && URL.canParse(url))
    return [{ url: new URL(url).origin, services }];
  const isPort = typeof port === "number" && Number.isInteger(port) && port > 0 && port < 65_536;
  return isPort && typeof node === "string" ? [{ box: node, port, services }] : [];
}

/** Returns the fields of an entry, or none if it is not JSON. */
export function jsonOf({ value }: Entry): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(new TextDecoder().decode(value)));
  } catch {
    return {};
  }
}
