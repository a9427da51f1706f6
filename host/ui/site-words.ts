/** How the nodes of a site are, in words for whoever is called at night. */
import {
  type AskedNode,
  historyDiffers,
  lacksHistory,
  lagBytesOf,
  type SiteNodes,
} from "../cluster/members/site-nodes.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import { bytesText, timeText } from "./format.ts";
import type { Model } from "./model.ts";

export interface Words {
  readonly text: string;
  readonly mood: "good" | "plain" | "warned" | "bad";
}

const COUNTS = ["No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"];

/** Undefined where the gateway shares nothing, or has not said so yet. */
export function nodesOf(model: Pick<Model, "info" | "site" | "alerts">): SiteNodes | undefined {
  const { info, site } = model;
  if (info?.shared === undefined) return undefined;
  return site !== undefined && site.boxes.length > 0 ? site : gatewaysOf(info, model);
}

/** Gateways that are no nodes ask each other nothing: they stand here as this one sees them. */
function gatewaysOf(
  { site, shared, forwarder }: NonNullable<Model["info"]>,
  { alerts }: Pick<Model, "alerts">,
): SiteNodes {
  const { gateway: own = "", gateways = [], copies = [], serves = 0 } = shared ?? {};
  const alone = alerts.find(({ code, clearedMs }) => code === "ONE_COPY" && clearedMs === undefined);
  const node = { id: 0, role: "", leader: 0 };
  const status: AskedNode["status"] = {
    node,
    gateway: {
      serves,
      forwards: forwarder !== undefined,
      copies,
      ...(alone === undefined ? {} : { oneCopySinceMs: alone.raisedMs }),
    },
  };
  const isThere = (name: string): boolean =>
    gateways.includes(name) || copies.some(({ gateway, isHeard }) => gateway === name && isHeard);
  const names = [...new Set([own, ...gateways, ...copies.map(({ gateway }) => gateway)])].sort();
  const nodes = names.map((gateway) => ({
    ...{ gateway, node: 0, address: "", fingerprint: "" },
    ...(gateway === own ? { status } : isThere(gateway) ? { status: { node } } : {}),
  }));
  return { site, leader: gateways[0] ?? null, boxes: nodes };
}

/** One sentence: the worst that is so, and what to do about it. */
export function siteWords(site: SiteNodes, nowMs: number): Words {
  const { boxes: nodes } = site;
  const names = nodes.map(({ gateway }) => gateway);
  const silent = nodes.filter(({ status }) => status === undefined).map(({ gateway }) => gateway);
  if (!isLed(site)) {
    if (silent.length === 0)
      return { mood: "warned", text: "The nodes are electing a leader. Wait a moment." };
    return {
      mood: "bad",
      text: `No majority: readings are still stored, but commands, settings and forwarding wait. Check ${listed(silent)}.`,
    };
  }
  const gateways = nodes.filter(({ isWitness }) => !isWitness);
  if (gateways.length === 1)
    return {
      mood: "warned",
      text: "This site has one node, so its data is not replicated. Add a node with `tardi cluster invite`.",
    };
  const lags = new Map(names.map((name) => [name, lagBytesOf(name, nodes)]));
  const unheard = names.filter((name) => lags.get(name) === Number.POSITIVE_INFINITY);
  const away = names.filter((name) => silent.includes(name) || unheard.includes(name));
  const since = nodes.flatMap(({ status }) => status?.gateway?.oneCopySinceMs ?? []);
  if (since.length > 0) {
    const todo = away.length === 0 ? "The other nodes are catching up" : `Check ${listed(away)}`;
    return {
      mood: "warned",
      text: `New readings have been stored on only one node since ${timeText(Math.min(...since), nowMs)}. ${todo}.`,
    };
  }
  if (silent.length > 0)
    return {
      mood: "warned",
      text: `No answer from ${listed(silent)}: repair this before another node fails.`,
    };
  if (unheard.length > 0)
    return {
      mood: "warned",
      text: `Data is not being replicated to ${listed(unheard)}: repair this before another node fails.`,
    };
  return wellWords(nodes, lags);
}

/** A majority agrees on who leads, be it one that this node cannot reach. */
function isLed({ leader, boxes: nodes }: SiteNodes): boolean {
  return leader !== null || nodes.some(({ status }) => (status?.node.leader ?? 0) > 0);
}

/** All answer. */
function wellWords(nodes: SiteNodes["boxes"], lags: ReadonlyMap<string, number | undefined>): Words {
  const gateways = nodes.filter(({ isWitness }) => !isWitness).length;
  const witness = gateways === nodes.length ? "" : " and a witness";
  const count = `${COUNTS[gateways] ?? gateways} nodes${witness}`;
  if ([...lags.values()].every((bytes) => bytes === undefined))
    return {
      mood: "warned",
      text: `${count}, without replication: if a disk fails, the readings on it are lost.`,
    };
  const behind = [...lags].flatMap(([name, bytes = 0]) =>
    bytes > 0 ? [`${name} (${bytesText(bytes)} behind)`] : [],
  );
  if (behind.length > 0) return { mood: "plain", text: `${count}. Catching up: ${listed(behind)}.` };
  const differing = [...lags.keys()].filter((name) => historyDiffers(name, nodes));
  if (differing.length > 0)
    return { mood: "warned", text: `The history differs on ${listed(differing)}: see the alerts.` };
  const filling = [...lags.keys()].filter((name) => lacksHistory(name, nodes));
  if (filling.length > 0)
    return { mood: "plain", text: `${count}. Older history is still being copied to ${listed(filling)}.` };
  const [decides] = nodes.filter(({ status }) => status?.node.role === "leader");
  // Of two nodes one has the only vote.
  if (nodes.length === 2 && decides !== undefined) {
    const text = `Two nodes, both in sync. No stored data is lost if one fails, but commands, settings and forwarding need ${decides.gateway}.`;
    return { mood: "good", text };
  }
  return { mood: "good", text: `${count}, all in sync. Any one of them can fail without data loss.` };
}

/** What stands in a node's row for its copies. */
export function copiesWords({ gateway, status }: AskedNode, nodes: SiteNodes["boxes"], nowMs: number): Words {
  const sinceMs = status?.gateway?.oneCopySinceMs;
  if (sinceMs !== undefined)
    return { mood: "warned", text: `not replicated since ${timeText(sinceMs, nowMs)}` };
  const bytes = lagBytesOf(gateway, nodes);
  if (bytes === undefined) return { mood: "plain", text: "–" };
  if (bytes === Number.POSITIVE_INFINITY) return { mood: "warned", text: "unreachable" };
  if (historyDiffers(gateway, nodes)) return { mood: "warned", text: "history differs" };
  if (bytes === 0 && lacksHistory(gateway, nodes)) return { mood: "warned", text: "fetching history" };
  return bytes === 0
    ? { mood: "good", text: "in sync" }
    : { mood: "warned", text: `${bytesText(bytes)} behind` };
}

/** Where a device is served and copied, and why it stays there. `own`: the gateway that the page is of. */
export function placeWords(
  { servedBy, hangsAt }: Pick<DeviceSummary, "servedBy" | "hangsAt">,
  { own, site, nowMs }: { readonly own: string; readonly site: SiteNodes; readonly nowMs: number },
): Words {
  if (hangsAt === undefined && !isLed(site))
    return {
      mood: "bad",
      text: "The site has no majority. This device's readings are still stored, but its commands and settings wait.",
    };
  const at = hangsAt ?? servedBy ?? own;
  const stays =
    hangsAt === undefined
      ? ""
      : ` It cannot move to another node, because it is connected to a serial port of ${hangsAt}.`;
  const member = site.boxes.find(({ gateway }) => gateway === at);
  if (member?.status === undefined)
    return { mood: "warned", text: `Served by ${at}, which does not answer.${stays}` };
  const { copies = [], oneCopySinceMs } = member.status.gateway ?? {};
  if (oneCopySinceMs !== undefined) {
    const text = `Served by ${at}, and not replicated since ${timeText(oneCopySinceMs, nowMs)}.${stays}`;
    return { mood: "warned", text };
  }
  const heard = copies.filter(({ isHeard }) => isHeard).map(({ gateway }) => gateway);
  if (heard.length === 0 && copies.length > 0)
    return { mood: "warned", text: `Served by ${at}, and not replicated at the moment.${stays}` };
  const copied = heard.length === 0 ? "" : `, replicated to ${listed(heard)}`;
  return { mood: "plain", text: `Served by ${at}${copied}.${stays}` };
}

/** `attic`, `attic and barn`, `attic, barn and cellar`. */
function listed(names: readonly string[]): string {
  const [last = "", ...before] = names.toReversed();
  return before.length === 0 ? last : `${before.reverse().join(", ")} and ${last}`;
}
