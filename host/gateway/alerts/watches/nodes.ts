/** The nodes of a site: one is gone, its clock is off, its copy falls behind, or this one has no majority. */

import { ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { dueWhile } from "../../../io/every.ts";
import { heartbeatDue } from "../../../io/heartbeat-clock.ts";
import type { SiteAlerts } from "../../../model/alerts/settings.ts";
import { duration, size } from "../../../model/wording/amounts.ts";
import { Findings } from "../findings.ts";
import { WriteBehind } from "../write-behind.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

const ASK_MS = 10_000;
/** Longer than a restart for an upgrade takes. */
const GONE_MS = 40_000;
const CLOCK_EVERY_MS = 2 * MINUTE_MS;
const BEHIND_BYTES = 1e6;
const BEHIND_MS = 10 * MINUTE_MS;
/**
 * These describe what a node does or which role it has. They end with the node, unlike its disk or its ports.
 */
const OF_RUNNING_NODE = /^(?:forward|sparkplug$|one copy$|copy |enrolment$|rate |processor$|broker$|otlp$)/;

export function nodesWatch(parts: WatchParts): Watch {
  const { site, findings, alerting } = parts;
  // The file is of a time when this gateway was alone, or in a site, and is no more.
  for (const [key, { code }] of alerting.own.conditions.all())
    if ((code === "NO_MAJORITY") === (site === undefined)) alerting.own.conditions.set(key, undefined);
  const looks = site === undefined ? [] : [majority(parts, site), members(parts, site), clocks(parts, site)];
  looks.push(copies(parts.host, findings), ownClock(parts));
  return {
    dueMs: () => dueWhile(site !== undefined || parts.host.copies !== undefined),
    look: () => {
      for (const look of looks) look();
    },
  };
}

function majority({ host, alerting }: WatchParts, site: SiteAlerts): () => void {
  const { gateway, store } = site;
  const own = new Findings(host, alerting.own.conditions, gateway);
  /** When it asked the oldest open question. Time in which this process was stalled is no silence. */
  let askedMs: number | undefined;
  const answered = (): void => {
    askedMs = undefined;
    own.clear(own.own("majority"));
  };
  let isRemoved = false;
  // The store will never answer it again, and nobody else can end an alert that this node has sent.
  site.removed?.then(() => {
    isRemoved = true;
    answered();
    alerting.step();
  });
  const silentMs = (): number => (askedMs === undefined ? 0 : host.clock.monotonicMs() - askedMs + ASK_MS);
  /** Unlike the store's list, these are known without a majority. */
  let unanswered: readonly string[] = [];
  const ask = async (): Promise<void> => {
    unanswered = (await site.boxes()).flatMap(({ name, answers }) => (answers === false ? [name] : []));
  };
  const isDue = heartbeatDue(host.clock);
  return () => {
    if (isRemoved || (askedMs === undefined && !isDue())) return;
    askedMs ??= host.clock.monotonicMs();
    store.get("alerts").then(answered, ignoring(OUTAGES));
    if (silentMs() < MINUTE_MS / 2) unanswered = [];
    else ask().catch(ignoring(OUTAGES));
    if (silentMs() < MINUTE_MS) return;
    const unheard = (host.copies?.peers ?? []).flatMap((peer) => (peer.isHeard ? [] : [peer.gateway]));
    const names = [...new Set([...unanswered, ...unheard])].sort().join(", ");
    own.ofNode("majority", {
      code: "NO_MAJORITY",
      sinceMs: host.clock.wallMs() - MINUTE_MS,
      summary:
        names === ""
          ? `Node ${gateway} cannot reach a majority of the site's nodes`
          : `Node ${gateway} cannot reach ${names}: the site is split, or they are down`,
    });
  };
}

function members(
  { host: { clock, ownership }, findings, alerting }: WatchParts,
  site: SiteAlerts,
): () => void {
  const missedMs = new Map<string, number>();
  let askedMs = Number.NEGATIVE_INFINITY;
  const judge = (nodes: Awaited<ReturnType<SiteAlerts["boxes"]>>): void => {
    const live = ownership.state()?.gateways ?? [];
    if (!alerting.leads || !live.includes(site.gateway)) return;
    for (const { name, answers = live.includes(name) } of nodes) {
      if (answers) {
        missedMs.delete(name);
        findings.clear(`box ${name}`);
        continue;
      }
      const firstMs = missedMs.get(name) ?? askedMs;
      missedMs.set(name, firstMs);
      if (askedMs - firstMs < GONE_MS) continue;
      findings.ofSite(`box ${name}`, {
        code: "BOX_GONE",
        summary: `Node ${name} is unreachable: it is down, or the site is split`,
        gateway: name,
        sinceMs: Math.round(clock.wallMs() - (askedMs - firstMs)),
      });
      // With a lease it still writes to the store, and would raise them again.
      if (live.includes(name)) continue;
      for (const [key, { id }] of findings.conditions.all())
        if (key === `${id}@${name}` && OF_RUNNING_NODE.test(id)) findings.clear(key);
    }
    const known = new Set([...live, ...nodes.map(({ name }) => name)]);
    for (const [key, { gateway }] of findings.conditions.all())
      if (gateway && !known.has(gateway)) findings.clear(key);
    const { records } = alerting.site;
    for (const name of records.all("rulebooks").keys())
      if (!known.has(name)) records.write("rulebooks", name, undefined).catch(ignoring(OUTAGES));
  };
  const isDue = heartbeatDue(clock);
  return () => {
    if (!alerting.leads) return missedMs.clear();
    if (clock.monotonicMs() - askedMs < ASK_MS || (missedMs.size === 0 && !isDue())) return;
    askedMs = clock.monotonicMs();
    // A store that does not answer is NO_MAJORITY.
    site.boxes().then(judge, ignoring(OUTAGES));
  };
}

/** Nodes that copy their logs compare their clocks themselves, and correct them (time/site-clock.ts). */
function ownClock({ host: { copies: log }, findings }: WatchParts): () => void {
  return () => {
    const summary = log?.clockProblem;
    if (summary === undefined) findings.clear(findings.own("own clock"));
    else findings.ofNode("own clock", { code: "CLOCK_OFF", summary, explains: ["clock"] });
  };
}

/**
 * For nodes that cannot compare their clocks directly, because they copy no logs.
 * Each writes its time now and then, and the leader compares what arrives with its own.
 */
function clocks(
  { host: { clock, copies: log }, findings, alerting }: WatchParts,
  { gateway }: SiteAlerts,
): () => void {
  const told = new WriteBehind(alerting.site.records, "clocks");
  /** `leadsMs`: its clock less our monotonic one, the last two times: a late write is no wrong clock. */
  const seen = new Map<string, { readonly wallMs: number; readonly leadsMs: readonly number[] }>();
  let toldMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (log !== undefined) {
      for (const name of alerting.leads ? alerting.site.records.all("clocks").keys() : [])
        findings.clear(`clock ${name}`);
      return;
    }
    const nowMs = clock.monotonicMs();
    if (nowMs - toldMs >= CLOCK_EVERY_MS) {
      toldMs = nowMs;
      told.set(gateway, clock.wallMs());
    }
    const steady: (readonly [string, number])[] = [];
    for (const [name, wallMs] of alerting.site.records.all("clocks")) {
      const before = seen.get(name);
      if (before?.wallMs !== wallMs)
        seen.set(name, { wallMs, leadsMs: before ? [wallMs - nowMs, ...before.leadsMs.slice(0, 1)] : [] });
      const [last = Number.NaN, former = Number.NaN] = seen.get(name)?.leadsMs ?? [];
      const isRecent = nowMs + last - wallMs < 2 * CLOCK_EVERY_MS;
      if (isRecent && Math.abs(last - former) < MINUTE_MS / 2) steady.push([name, last]);
    }
    if (!alerting.leads || steady.length < 2) return;
    // Of two the later counts: a node without a battery is behind.
    const medianMs = steady.map(([, ms]) => ms).sort((a, b) => a - b)[steady.length >> 1] ?? 0;
    for (const [name, leadMs] of steady) {
      const offMs = Math.abs(leadMs - medianMs);
      if (offMs < MINUTE_MS / 2) findings.clear(`clock ${name}`);
      if (offMs <= MINUTE_MS) continue;
      const summary = `The clock of node ${name} is ${duration(offMs)} ${leadMs > medianMs ? "ahead" : "behind"}`;
      findings.ofSite(`clock ${name}`, { code: "CLOCK_OFF", summary, gateway: name, explains: ["clock"] });
    }
  };
}

function copies({ clock, copies: log }: WatchParts["host"], findings: Findings): () => void {
  const least = new Map<string, { readonly bytes: number; readonly atMs: number }>();
  return () => {
    const nowMs = clock.monotonicMs();
    // After a restart, a node that has been removed is not among the peers.
    for (const [key, { id, code }] of findings.conditions.all()) {
      const isOwn = code === "COPY_BEHIND" && key === findings.own(id);
      if (isOwn && !log?.peers.some(({ gateway }) => id === `copy ${gateway}`)) findings.clear(key);
    }
    for (const { gateway, isHeard, behindBytes } of log?.peers ?? []) {
      const [id, best] = [`copy ${gateway}`, least.get(gateway)];
      if (!isHeard || behindBytes < BEHIND_BYTES) {
        least.delete(gateway);
        findings.clear(findings.own(id));
      } else if (best === undefined || behindBytes < best.bytes)
        least.set(gateway, { bytes: behindBytes, atMs: nowMs });
      else if (nowMs - best.atMs >= BEHIND_MS)
        findings.ofNode(id, {
          ...{
            code: "COPY_BEHIND",
            summary: `The replica on node ${gateway} is ${size(behindBytes)} behind and is not catching up`,
          },
          ...{ sinceMs: clock.wallMs() - BEHIND_MS, slackMs: BEHIND_MS, follows: [`disk-full@${gateway}`] },
        });
    }
  };
}
