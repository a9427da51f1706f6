/** The events that can happen to any installation. Each resolves when it is over. */

import type { FirmwareView } from "../../../host/exports/gateway.ts";
import type { SiteBoard, SiteDevice, SiteNode } from "../../../host/exports/testing.ts";
import type { Fact } from "./ledger.ts";
import type { Site } from "./site.ts";
import { DAY, HOUR, MINUTE } from "./time.ts";

export type Events = Readonly<Record<string, (site: Site) => Promise<unknown>>>;

/** These follow truthfully from a device or a gateway that is away. */
export const CONSEQUENCES = ["AUTOMATION_FAILED", "VALUE_UNKNOWN"];
/** The manual says that an absence of five minutes is reported. */
const TOLD_ABSENCE_MS = 6 * MINUTE;
const WRONG_CLOCK_MINUTES_MAX = 40;
const CLOCK_ALERTS = ["CLOCK_SET", "CLOCK_OFF", "CLOCK_DRIFT", "AUTOMATION_FAILED"];

function outage(site: Site, what: string): Fact {
  const duty = { codes: ["SITE_SILENT"], withinMs: 6 * MINUTE, to: site.everybody.slice(1) };
  return { site: site.name, what, blinds: site.everybody, allows: [...CONSEQUENCES, "GATEWAY_ABSENT"], duty };
}

/** Stops the whole site. People must hear of that afterwards, at the latest `lagMs` after its clock could tell. */
function stopSite(
  site: Site,
  what: string,
  forMs: number,
  set: (isSo: boolean) => void,
  lagMs = 0,
): Promise<void> {
  const duty = {
    codes: ["GATEWAY_ABSENT"],
    // A machine that starts where its clock has stopped cannot tell a blackout from a later step of that clock.
    ...(lagMs > 0 && { hiddenBy: "CLOCK_SET" }),
    withinMs: lagMs + 3 * MINUTE,
    to: ["site"],
    isRecorded: true,
  } as const;
  const hasEnded = { site: site.name, what: "was not watched", duty, isEffect: true };
  return site.life.during({ ...outage(site, what), lagMs }, forMs, (isSo) => {
    if (!isSo && forMs > TOLD_ABSENCE_MS) site.life.ledger.begin(hasEnded)();
    set(isSo);
  });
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
    : stopSite(site, what, forMs, set);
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
  return site.life.during(fact, site.life.minutes(3, WRONG_CLOCK_MINUTES_MAX), (isSo) => {
    // A running gateway sees two steps of its clock, and each moves readings.
    if (!isSo && !hidesPast)
      site.life.ledger.begin({ site: site.name, what: "has its clock set", allows: ["CLOCK_SET"] })();
    for (const set of faults) set(isSo);
  });
}

export const DISTURBANCES: Events = {
  "power cut": (site) => stopSite(site, "has no power", site.life.minutes(1, 120), site.fault("power cut")),
  "start with a wrong clock": async (site) => {
    const { life } = site;
    const forMs = life.minutes(2, 60);
    const cutPower = site.fault("power cut");
    let corrected: Promise<void> | undefined;
    const set = (isSo: boolean): void => {
      // A machine without a clock chip starts in 1970, or at the time that it last saved.
      if (!isSo) corrected = wrongClock(site, site.nodes, life.pick([MINUTE - life.nowMs, -forMs]), true);
      cutPower(isSo);
    };
    await stopSite(site, "has no power", forMs, set, WRONG_CLOCK_MINUTES_MAX * MINUTE);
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
  const fact = { ...outage(site, "has no uplink"), blinds: ["office"], allows: ["FORWARD_BLOCKED"] } as const;
  return site.life.during(fact, site.life.minutes(60, 300), site.fault("uplink outage"));
}
