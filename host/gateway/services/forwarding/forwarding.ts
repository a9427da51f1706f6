/** Runs the forwarder, either for a single gateway or as an elected role in a site. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Lock } from "../../../cluster/coordination/coordination.ts";
import { runSingleton, type Singleton, untilAborted } from "../../../cluster/coordination/singleton.ts";
import { every } from "../../../io/every.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { LiveTraffic } from "../../../io/seams.ts";
import { ALONE_MS } from "../../data/copies/copies.ts";
import type { Feature, GatewayHost, OpenFeature } from "../../feature-api/feature.ts";
import { type Forwarder, type ForwarderOptions, openForwarder } from "./forwarder.ts";
import { journalOffset } from "./forwarder-journal.ts";
import { openSharedForwarder } from "./shared-forwarder.ts";

/** The options that come from the configuration. */
export interface ForwardingOptions
  extends Pick<
    ForwarderOptions,
    | "link"
    | "target"
    | "folder"
    | "inFlightMax"
    | "topicPrefix"
    | "format"
    | "batch"
    | "takesCorrections"
    | "withoutStates"
    | "logBytesMax"
  > {
  /** Opens what shares the connection with the stored messages: status, alerts and requests. */
  readonly openLive?: (host: GatewayHost) => LiveSide;
  /**
   * Resolves when this node is elected as the site's forwarder. It rejects if the signal aborts or the
   * election must be repeated. Without it, each gateway forwards its own log.
   */
  readonly elect?: (signal: AbortSignal) => Promise<Lock>;
  /** Resolves if the store that holds the election is reachable, and rejects otherwise. */
  readonly reach?: () => Promise<unknown>;
}

/** It lives as long as one forwarder. */
export interface LiveSide extends LiveTraffic, Required<Pick<OpenFeature, "applied" | "close">> {
  readonly sendsStates: boolean | undefined;
  start(forwarder: Forwarder): void;
  presence(device: string): void;
}

interface Forwarding {
  readonly forwarder: Forwarder | undefined;
  readonly live: LiveSide | undefined;
}

export const forwarding: Feature<
  never,
  { readonly forwarder?: ForwardingOptions; readonly limits: { readonly logBytesMax: number } }
> = async (host) => {
  if (host.forwarder === undefined) return { name: "forwarder" };
  const options = { ...host.forwarder, logBytesMax: host.limits.logBytesMax };
  if (options.elect !== undefined && host.copies !== undefined) {
    return sharedFeature(new SharedForwarding({ ...options, elect: options.elect }, host), host);
  }
  if (host.copies === undefined && (await followsSite(options, host))) {
    const elect = async (): Promise<Lock> => soleOffice(host.projection.forwarded.term);
    return sharedFeature(new SharedForwarding({ ...options, elect }, host), host);
  }
  const live = options.openLive?.(host);
  const forwarder = await openForwarder({ ...partsOf(options, host), live });
  live?.start(forwarder);
  return {
    ...answersOf({ forwarder, live }, host),
    close: () => forwarder.close().finally(() => live?.close()),
  };
};

function sharedFeature(shared: SharedForwarding, host: GatewayHost): OpenFeature {
  return {
    ...answersOf(shared, host),
    ownershipGained: () => shared.makeWay(),
    close: () => shared.close(),
  };
}

/**
 * Whether a gateway that is alone continues where its former site's forwarder stopped, as after a restore.
 * Version 0.2.0 went back to the gateway's own journal instead. A journal that has moved on since stays in
 * use.
 */
async function followsSite({ folder = "forwarder" }: ForwardingOptions, host: GatewayHost): Promise<boolean> {
  const { forwarded, runs } = host.projection;
  return forwarded.last !== undefined && (await journalOffset(host.disk, folder)) <= (runs.pastEnd ?? -1);
}

/** The role of forwarder where there is nobody else to have it. */
function soleOffice(lastTerm: number): Lock {
  const token = (lastTerm % TOKENS) + 1;
  return { token, isHeld: true, onLost: () => () => undefined, close: async () => undefined };
}

/**
 * Returns a term above the last one. Tokens only rise within one store, and a site that begins again from a
 * backup has a new store. So a term is the number of stores before, times TOKENS, plus the token.
 */
function termOf(token: number, lastTerm: number): number {
  const term = lastTerm - (lastTerm % TOKENS) + token;
  return term > lastTerm ? term : term + TOKENS;
}

function partsOf(options: ForwardingOptions, host: GatewayHost): ForwarderOptions {
  const { site, disk, clock, random, log, monitor, meter, logger, projection, tracer } = host;
  return {
    ...options,
    ...{ site, disk, clock, random, log, monitor, meter, logger, tracer },
    applied: () => projection.applied,
    row: (device) => host.row(device),
    interpreter: projection.interpreter,
    sourceAt: (offset, origin) => projection.runs.sourceAt(offset, origin),
  };
}

function answersOf(now: Forwarding, { monitor }: GatewayHost): OpenFeature {
  const applied: OpenFeature["applied"] = (records) => {
    now.live?.applied(records);
    now.forwarder?.wake();
  };
  return {
    name: "forwarder",
    applied,
    copied: applied,
    presence: (device) => now.live?.presence(device),
    presenceElsewhere: (device) => now.live?.presence(device),
    info: () => {
      const { forwarder } = now;
      return forwarder === undefined ? {} : { forwarder: forwarder.info() };
    },
    health: () => {
      const { forwarder } = now;
      if (forwarder === undefined)
        return { name: "forwarder", ok: true, detail: "another gateway of the site forwards" };
      const { connected, backlogBytes, delivery } = forwarder.info();
      const guarantee = delivery === undefined ? "" : `, delivers ${delivery.replaceAll("-", " ")}`;
      const detail = `${connected ? "connected" : "not connected"}, ${backlogBytes} bytes behind${guarantee}`;
      return { name: "forwarder", ok: !monitor.isRaised("forward"), detail };
    },
  };
}

/** More than a store's revision ever gets: 2^40 changes take 35 years at a thousand a second. */
const TOKENS = 2 ** 40;
const AGAIN_MS = 1_000;
const LOOK_MS = 250;
/** This file in the journal's folder says that everything from before the site has been delivered. */
const PAST_DONE = "past-done";
/** A new forwarder waits this long for the other nodes. After that it risks sending messages twice. */
const LEVEL_MS = 60_000;
/** A node whose log is damaged leaves the role to the others for this long. */
const HAND_OVER_MS = 30_000;
/** If it meets damage again within this time, no other node could do better, so it skips the damage. */
const SKIP_DAMAGE_MS = 600_000;

type ElectingOptions = ForwardingOptions & Required<Pick<ForwardingOptions, "elect">>;

/** Takes part in the elections of the site's forwarder, and forwards while this node has the role. */
class SharedForwarding {
  readonly #options: ElectingOptions;
  readonly #host: GatewayHost;
  readonly #closing = new AbortController();
  /** It is set while this node has the role. */
  forwarder: Forwarder | undefined;
  live: LiveSide | undefined;
  readonly #singleton: Singleton;
  #gateways: readonly string[] = [];
  #handedOverMs = Number.NEGATIVE_INFINITY;

  constructor(options: ElectingOptions, host: GatewayHost) {
    this.#options = options;
    this.#host = host;
    const { clock, logger, storing } = host;
    const pastFinished = this.#finishPast().catch((error: unknown) =>
      logger.error("could not forward the data that this gateway stored before it joined the site", {
        error: String(error),
      }),
    );
    this.#singleton = runSingleton({
      clock,
      elect: options.elect,
      retryMs: AGAIN_MS,
      // A node with a full disk cannot write the forwarder's journal.
      mayStand: () =>
        pastFinished.then(
          () => !storing.isShedding && clock.monotonicMs() - this.#handedOverMs >= HAND_OVER_MS,
        ),
      run: (office, over) => this.#serve(office, over),
      onError: (error) => logger.debug("the site's forwarder is not elected yet", { error: String(error) }),
    });
  }

  async close(): Promise<void> {
    this.#closing.abort(new Error("The gateway is shutting down."));
    await this.#singleton.close();
  }

  /**
   * Goes to the end of the queue when another node has joined. Otherwise the role would always pass to the
   * node that has run longest, which is the next to stop in a rolling restart.
   */
  makeWay(): void {
    const before = this.#gateways;
    this.#gateways = this.#host.ownership.state()?.gateways ?? [];
    if (before.length > 0 && this.#gateways.some((name) => !before.includes(name))) this.#singleton.makeWay();
  }

  /**
   * Forwards what this gateway stored before it joined the site, with the journal that it had then. The node
   * takes part in elections only afterwards.
   */
  async #finishPast(): Promise<void> {
    const { disk, clock, projection } = this.#host;
    const { signal } = this.#closing;
    const { folder = "forwarder" } = this.#options;
    const look = (): Promise<void> =>
      new Promise((resolve) => clock.alarm(LOOK_MS, resolve, { background: true }));
    // The end of that part is known once the state has the first run's record.
    while (projection.runs.isNew && !signal.aborted) await look();
    const end = projection.runs.pastEnd;
    const files = await disk.list(folder).catch((): readonly string[] => []);
    if (end === undefined || files.length === 0 || files.includes(PAST_DONE)) return;
    const parts = partsOf(this.#options, this.#host);
    // It is never started, so it sends nothing of its own. The site's forwarder does that.
    const live = this.#options.openLive?.(this.#host);
    const forwarder = await openForwarder({
      ...parts,
      live,
      applied: () => Math.min(end, projection.applied),
    });
    this.forwarder = forwarder;
    while (!forwarder.isDone && !signal.aborted) await look();
    this.forwarder = undefined;
    await forwarder.close();
    if (signal.aborted) return;
    const mark = await disk.open(`${folder}/${PAST_DONE}`, { create: true });
    await mark.close();
    await disk.syncFolder(folder);
  }

  /**
   * Resolves when this node is sure to still have the role. While no other node copies its log, a successor
   * would not know what it sends, so the store has to confirm that there is none.
   */
  async #confirm(office: Lock): Promise<void> {
    const { copies, clock } = this.#host;
    while (copies?.isAlone === true && office.isHeld) {
      try {
        await this.#options.reach?.();
        if (office.isHeld) return;
      } catch {
        await new Promise<void>((resolve) => clock.alarm(AGAIN_MS, resolve, { background: true }));
      }
    }
    if (!office.isHeld) throw new TardigradeError("LINK_DOWN", "Another gateway forwards for the site now.");
  }

  /**
   * Waits until another disk has the last term's records, because the new term refers to them. It waits at
   * most ALONE_MS, since this node may be the only one left.
   */
  async #predecessorMirrored(): Promise<void> {
    const { projection, clock } = this.#host;
    await projection.idle();
    for (let last: unknown; last !== projection.forwarded.last; await projection.idle()) {
      last = projection.forwarded.last;
      await new Promise<void>((resolve) => {
        clock.alarm(ALONE_MS, resolve, { background: true });
        this.#mirrored().then(resolve);
      });
    }
  }

  #mirrored(): Promise<void> {
    const { copies } = this.#host;
    return copies === undefined ? Promise.resolve() : new Promise((resolve) => copies.whenMirrored(resolve));
  }

  /** Gives up the role if another node may have an intact copy of the log. Returns whether it has. */
  #handOver(resign: () => void): boolean {
    const { copies, clock, monitor } = this.#host;
    if (
      !copies?.peers.some(({ isHeard }) => isHeard) ||
      clock.monotonicMs() - this.#handedOverMs < SKIP_DAMAGE_MS
    )
      return false;
    this.#handedOverMs = clock.monotonicMs();
    // An alert from the start or from a scan says more: it names the damaged places.
    if (!monitor.isRaised("log-damaged"))
      monitor.raise("log-damaged", {
        code: "LOG_DAMAGED",
        message: "This node's log is damaged, so it leaves the forwarding to another node. Check the disk.",
      });
    resign();
    return true;
  }

  /** Forwards until the role is lost or the gateway closes. */
  async #serve(office: Lock, signal: AbortSignal): Promise<void> {
    const { copies, projection, appender, clock } = this.#host;
    const { promise: over, resolve: end } = Promise.withResolvers<void>();
    void untilAborted(signal).then(end);
    // With a full disk this node would hold up the forwarding of the whole site.
    const stopWatching = every(LOOK_MS, heartbeatClock(clock), () => {
      if (this.#host.storing.isShedding) end();
    });
    try {
      // A node that is catching up would send old messages again, so it leaves the role to the next.
      if ((await copies?.level(LEVEL_MS))?.isBehind === true) return;
      await Promise.race([this.#predecessorMirrored(), over]);
      if (!office.isHeld || signal.aborted || this.#host.storing.isShedding) return;
      const { runs, forwarded } = projection;
      const term = termOf(office.token, forwarded.term);
      const parts = { ...partsOf(this.#options, this.#host), handOver: () => this.#handOver(end) };
      // If that wait has timed out, the first packet still waits for the copy.
      const mirrored = this.#mirrored();
      const confirm = (): Promise<void> => mirrored.then(() => this.#confirm(office));
      const live = this.#options.openLive?.(this.#host);
      const shared = await openSharedForwarder({ ...parts, live, appender, runs, forwarded, term, confirm });
      this.forwarder = shared.forwarder;
      this.live = live;
      live?.start(shared.forwarder);
      const stopLooking = every(AGAIN_MS, clock, () => {
        if (shared.needsNewTerm()) end();
      });
      await over;
      stopLooking();
    } finally {
      stopWatching();
      const { forwarder, live } = this;
      this.forwarder = undefined;
      this.live = undefined;
      await forwarder?.close().finally(() => live?.close());
    }
  }
}
