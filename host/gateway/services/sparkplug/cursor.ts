/**
 * Where in the log the next session begins. Sparkplug has no acknowledgements, so a reading counts as
 * delivered once the session has outlived it by more than a broken connection takes to show. What is younger
 * is sent again.
 *
 * Offsets mean nothing to another node. The one that sends tells the site up to which time all is delivered,
 * and the others look up where their own logs stood a while before that.
 */
import type { Store } from "../../../cluster/records/store.ts";
import { decodeJson, encodeJson } from "../../data/state/checkpoint.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** One and a half keep-alives of a minute. */
export const DELIVERED_MS = 90_000;
/** For copies under way, and for clocks that differ. */
const MARGIN_MS = 60_000;
const MARKS_MAX = 360;
const OWN_KEY = "gateway/sparkplug";
const SITE_KEY = "sparkplug/delivered";

interface Kept {
  readonly offset: number;
  readonly bdSeq: number;
}

interface Mark {
  readonly offset: number;
  readonly wallMs: number;
  readonly monotonicMs: number;
}

type Host = Pick<GatewayHost, "state" | "clock"> & { readonly log: { readonly syncedEnd: number } };

export class Cursor {
  readonly #host: Host;
  readonly #site: Store | undefined;
  #kept: Kept;
  /** Where the log ended, and how far this session had sent it, at each tick. */
  readonly #logged: Mark[] = [];
  #sent: Mark[] = [];
  /** No broker has seen the present bdSeq. */
  #isUnused = false;
  /** A host may know the bdSeq that is on disk, or nothing is on disk yet. */
  #needsFlush = true;

  /** The first time it begins at the log's end. */
  constructor(host: Host, site: Store | undefined) {
    this.#host = host;
    this.#site = site;
    this.#kept = (decodeJson(host.state.get(OWN_KEY)) as Kept | undefined) ?? {
      offset: host.log.syncedEnd,
      bdSeq: 255,
    };
  }

  async beginSession(): Promise<Kept> {
    this.#sent = [];
    if (!this.#isUnused) await this.#keep({ bdSeq: (this.#kept.bdSeq + 1) % 256 });
    this.#isUnused = false;
    if (this.#needsFlush) await this.#host.state.flush();
    this.#needsFlush = false;
    return this.#kept;
  }

  /** bdSeq rises with each CONNECT, and not with each attempt [tck-id-topics-nbirth-bdseq-increment]. */
  unreached(): void {
    this.#isUnused = true;
  }

  /** `sent`: how far the session is, where there is one. */
  async tick(sent: number | undefined): Promise<void> {
    const { clock, log } = this.#host;
    const now = { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() };
    if (this.#logged.push({ ...now, offset: log.syncedEnd }) > MARKS_MAX) this.#logged.shift();
    if (sent !== undefined) {
      this.#needsFlush = true;
      const isOld = ({ monotonicMs }: Mark): boolean => monotonicMs <= now.monotonicMs - DELIVERED_MS;
      const delivered = this.#sent.findLast(isOld);
      this.#sent = [...this.#sent.filter((mark) => !isOld(mark)), { ...now, offset: sent }];
      await this.#advance(delivered);
    }
    if (this.#site === undefined) return;
    const told = await this.#site.get(SITE_KEY);
    if (sent === undefined)
      return this.#advance(this.#logged.findLast(({ wallMs }) => wallMs <= Number(told) - MARGIN_MS));
    const whole = this.#logged.findLast(({ offset }) => offset <= this.#kept.offset);
    if (whole !== undefined) await this.#site.swap(SITE_KEY, told, String(whole.wallMs));
  }

  #advance(to: Mark | undefined): Promise<void> {
    return this.#keep({ offset: Math.max(to?.offset ?? 0, this.#kept.offset) });
  }

  #keep(change: Partial<Kept>): Promise<void> {
    this.#kept = { ...this.#kept, ...change };
    return this.#host.state.transaction((transaction) => transaction.put(OWN_KEY, encodeJson(this.#kept)));
  }
}
