/** The events that can happen to any installation. Each resolves when it is over. */

import type { FirmwareView } from "../../../host/exports/gateway.ts";
import type { SiteBoard, SiteDevice, SiteNode } from "../../../host/exports/testing.ts";
import type { Fact } from "./ledger.ts";
import type { Site } from "./site.ts";
import { DAY, HOUR, MINUTE } from "./time.ts";

export type Events = Readonly<Record<string, (site: Site) => Promise<unknown>>>;

/** These follow truthfully from a device or a gateway that is away. */
export const CONSEQUENCES = ["AUTOMATION_FAILED", "VALUE_UNKNOWN"];
const CLOCK_ALERTS = ["CLOCK_SET", "CLOCK_OFF", "CLOCK_DRIFT", "AUTOMATION_FAILED"];

function silence(site: Site, what: string): Fact {
  const duty = { codes: ["SITE_SILENT"], withinMs: 6 * MINUTE, to: site.everybody.slice(1) };
  return { site: site.name, what, blinds: site.everybody, allows: CONSEQUENCES, duty };
}

/** A site reports an absence of five minutes when it is back, and measures it to a minute. */
async function outage(
  site: Site,
  what: string,
  forMs: number,
  set: (isSo: boolean) => unknown,
): Promise<void> {
  const { name, life } = site;
  await life.during(silence(site, what), forMs, set);
  // It may have to learn the time first, and repeats the report for an hour.
  if (forMs >= 3 * MINUTE)
    life.ledger.begin({ site: name, what: "is back", allows: ["GATEWAY_ABSENT"], lagMs: 100 * MINUTE })();
}

/** Takes a device's power or network away. `repair` runs just before it returns. */
export function loseDevice(
  site: Site,
  device: SiteDevice,
  kind: "power" | "network",
  { code = "DEVICE_SILENT", withinMs = 5 * MINUTE, repair = (): void => undefined } = {},
): Promise<void> {
  const { name, life, everybody } = site;
  const set = site.fault(kind === "power" ? "power cut" : "network outage", { at: device });
  const duty = { codes: [code], hiddenBy: "BOX_GONE", withinMs, to: everybody };
  const fact = {
    site: name,
    device: device.id,
    what: `has no ${kind}`,
    blinds: everybody,
    allows: CONSEQUENCES,
    duty,
    lagMs: withinMs / 4,
  };
  return life.during(fact, withinMs + life.minutes(5, 90), (isSo) => {
    if (!isSo) repair();
    set(isSo);
  });
}

export function replaceBoard(site: Site, board: SiteBoard<unknown>): Promise<void> {
  return loseDevice(site, board, "power", { repair: () => board.replace() });
}

/** Rolls a new version of a board's app out, and checks that it arrives. */
export async function updateFirmware(
  site: Site,
  board: SiteBoard<unknown>,
  onRestart = (): void => undefined,
): Promise<void> {
  const { id } = board;
  const { life } = site;
  while (life.ledger.wasDisturbed(site.name, [id], life.nowMs)) await life.pass(MINUTE);
  const sinceMs = life.nowMs;
  const version = `1.${Math.ceil((life.nowMs - life.startMs) / HOUR)}.0`;
  await life.during(
    { site: site.name, device: id, what: "is updated", blinds: site.everybody },
    MINUTE,
    async (isSo) => {
      if (!isSo) return;
      await board.update(version);
      onRestart();
    },
  );
  // A board that is lost while its update is being watched stops the rollout.
  const isLost = life.tracker({
    site: site.name,
    what: `has lost ${id} during its update`,
    allows: ["ROLLOUT_STOPPED"],
    lagMs: 20 * MINUTE,
  });
  for (let minutes = 0; minutes < 20; minutes += 1) {
    await life.pass(MINUTE);
    isLost(!board.isConnected);
  }
  isLost(false);
  const [rollout] = (await site.simulated.request<FirmwareView>("firmware", {})).rollouts;
  if (
    (rollout?.state !== "done" || site.simulated.gateway.device(id)?.version !== version) &&
    !life.ledger.wasDisturbed(site.name, [id], sinceMs + 6 * MINUTE)
  )
    life.ledger.fail(`${id} did not get its update: ${JSON.stringify(rollout)}`);
}

function loseNode(site: Site, what: string, forMs: number, fault: "power cut" | "shutdown"): Promise<void> {
  const node = site.life.pick(site.nodes);
  const set = site.fault(fault, { at: node });
  return site.nodes.length > 1
    ? withoutNode(site, `${node.name} ${what}`, forMs, set)
    : outage(site, what, forMs, set);
}

/** The other nodes carry on, so only the two handovers excuse a delay. */
export function withoutNode(
  { name, life }: Site,
  what: string,
  forMs: number,
  set: (isSo: boolean) => unknown,
  allows: readonly string[] = [],
): Promise<void> {
  const duty = { codes: ["BOX_GONE"], withinMs: 3 * MINUTE, to: ["site"] } as const;
  return life.during({ site: name, what, duty, allows }, forMs, (isSo) => {
    life.ledger.begin({ site: name, what: "hands devices over", blinds: ["site"] })();
    return set(isSo);
  });
}

function wrongClock(site: Site, nodes: readonly SiteNode[], offMs: number, hidesPast = false): Promise<void> {
  const fact = {
    hidesPast,
    site: site.name,
    what: `has ${nodes.length} clocks off by ${Math.round(offMs / MINUTE)} min`,
    // The uplink says that it holds messages back while the clock is not set.
    allows: offMs < -DAY ? [...CLOCK_ALERTS, "FORWARD_BLOCKED"] : CLOCK_ALERTS,
  };
  const faults = nodes.map((at) => site.fault("wrong clock", { at, by: offMs }));
  return site.life.during(fact, site.life.minutes(3, 40), (isSo) => {
    for (const set of faults) set(isSo);
  });
}

export const DISTURBANCES: Events = {
  "power cut": (site) => outage(site, "has no power", site.life.minutes(1, 120), site.fault("power cut")),
  "start with a wrong clock": async (site) => {
    const { life } = site;
    const forMs = life.minutes(2, 60);
    const cutPower = site.fault("power cut");
    let corrected: Promise<void> | undefined;
    await outage(site, "has no power", forMs, (isSo) => {
      // A machine without a clock chip starts in 1970, or at the time that it last saved.
      if (!isSo) corrected = wrongClock(site, site.nodes, life.pick([MINUTE - life.nowMs, -forMs]), true);
      cutPower(isSo);
    });
    await corrected;
  },
  "clock step": (site) =>
    wrongClock(site, [site.life.pick(site.nodes)], site.life.pick([-HOUR, 10 * MINUTE, HOUR, DAY])),
  "gateway crash": (site) => loseNode(site, "has crashed", site.life.minutes(1, 90), "power cut"),
  "gateway restart": (site) => loseNode(site, "restarts", 5000, "shutdown"),
  "edit of the rules": async (site) => {
    const alerts: { rules: { name: string; metric?: string }[] } = site.config.alerts;
    const own = alerts.rules.filter(({ name }) => name !== "added");
    const { metric = "temperature" } = own.find((rule) => rule.metric) ?? {};
    const added =
      own.length < alerts.rules.length
        ? []
        : [{ name: "added", metric, below: -1000, forSeconds: 60, severity: "error" as const }];
    alerts.rules = [...added, ...own];
    await site.simulated.configure({ "alerts.rules": alerts.rules });
  },
  "receiver outage": (site) =>
    site.life.during(
      { site: site.name, what: "cannot reach its receiver", blinds: ["site"], allows: ["RECEIVER_FAILING"] },
      site.life.minutes(2, 60),
      site.fault("receiver outage"),
    ),
};

export function cutUplink(site: Site): Promise<void> {
  const fact = {
    ...silence(site, "has no uplink"),
    blinds: ["office"],
    allows: ["FORWARD_BLOCKED"],
  } as const;
  return site.life.during(fact, site.life.minutes(60, 300), site.fault("uplink outage"));
}
