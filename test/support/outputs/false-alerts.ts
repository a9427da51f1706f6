/**
 * Decides whether a notification was true, from the ledgers alone. It is true if its cause has existed at some time
 * between the alert's beginning and its sending. A kind of alert that is not listed here counts as false.
 */
import { type Claim, mayHold, RANK } from "./claims.ts";
import type { Failure, Verdict } from "./judge.ts";
import type { InputLedger, Notice, OutputLedger, SiteLedger } from "./ledger.ts";

/** The gateway looks at its alerts this long after their cause, at the latest. */
const LOOK_MS = 20_000;
/** Alerts about something that has happened may come this long afterwards. */
const EVENT_MS = 180_000;
/** Flapping and repeated restarts are counted over this time. */
const COUNTED_MS = 900_000;

export interface Judged {
  readonly output: OutputLedger & { readonly id: string };
  readonly verdict: Verdict;
}

interface Case {
  readonly site: SiteLedger;
  readonly fromMs: number;
  readonly toMs: number;
  /** The outputs of the alert's device, or of the automation that this device starts. */
  readonly judged: readonly Judged[];
  readonly input: InputLedger | undefined;
  readonly device: string;
}

const BRIDGE = "zigbee2mqtt-bridge";
const NODE_FAULTS = ["power cut", "crash", "shutdown", "freeze", "network outage", "partition", "full disk"];

const CAUSES: Readonly<Record<string, (one: Case) => boolean>> = {
  DEVICE_SILENT: (one) => wasAway(one, 0),
  MODBUS_SILENT: (one) => wasAway(one, 0),
  DEVICE_FLAPPING: (one) => wasAway(one, COUNTED_MS),
  RESTARTED: ({ judged, fromMs, toMs }) =>
    judged.some(({ output }) => output.device.unpowered.find(fromMs - COUNTED_MS, toMs)),
  BROKER_UNREACHABLE: ({ site, fromMs, toMs }) => site.brokerless.find(fromMs, toMs) !== undefined,
  INPUT_UNCONFIRMED: ({ input, fromMs, toMs }) => input?.unheard.find(fromMs - EVENT_MS, toMs) !== undefined,
  INPUT_IN_DOUBT: ({ input, fromMs, toMs }) => input?.unheard.find(fromMs - COUNTED_MS, toMs) !== undefined,
  WATER_LEAK: ({ input, fromMs, toMs }) => input?.wet.find(fromMs - EVENT_MS, toMs) !== undefined,
  OUTPUT_DIFFERS: (one) =>
    wasAway(one, 0) || one.judged.some(({ verdict }) => verdict.wrong.find(one.fromMs, one.toMs)),
  OUTPUT_OVERRULED: (one) =>
    wasHeld(one, 0, ({ rank }) => rank === RANK.interlock) ||
    one.judged.some(({ output }) =>
      output.entries.some(({ kind, atMs }) => kind === "head office" && atMs < one.toMs),
    ),
  OUTPUT_UNCERTAIN: (one) => one.judged.some((judged) => wasUncertain(one, judged)),
  AUTOMATION_FAILED: (one) =>
    wasAway(one, EVENT_MS) ||
    wasHeld(one, EVENT_MS, ({ rank }) => rank < RANK.ordinary) ||
    one.site.troubled.find(one.fromMs - EVENT_MS, one.toMs) !== undefined,
  GATEWAY_ABSENT: ({ site, fromMs, toMs }) => site.down.find(fromMs - EVENT_MS, toMs) !== undefined,
  RECEIVER_FAILING: hadFault(["network outage"]),
  DISK_FULL: hadFault(["full disk"]),
  CLOCK_SET: hadFault(["wrong clock"], EVENT_MS),
  CLOCK_OFF: hadFault(["wrong clock"]),
  CLOCK_DRIFT: hadFault(["wrong clock"]),
  BOX_GONE: hadFault(NODE_FAULTS),
  NO_MAJORITY: hadFault(NODE_FAULTS),
  TIMED_OUT: hadFault([...NODE_FAULTS, "damaged runs"]),
  ONE_COPY: hadFault(NODE_FAULTS),
};

/** Returns the notifications that were false for one of their devices. */
export function findFalseNotices(site: SiteLedger, all: readonly Judged[]): Failure[] {
  const isTrue = ({ code, atMs }: Notice, device: string): boolean => {
    const opened = site.alerts.get(`${code} ${device}`)?.all.findLast(({ fromMs }) => fromMs <= atMs);
    const judged = all.filter(({ output }) => output.id === device || `s-${output.name}` === device);
    const fromMs = (opened?.fromMs ?? atMs) - LOOK_MS;
    return (
      CAUSES[code]?.({ site, fromMs, toMs: atMs, judged, input: site.inputs.get(device), device }) === true
    );
  };
  return site.notices.flatMap((notice) => {
    const { atMs, code, summary, devices } = notice;
    // The ledgers do not know a bridge, but its alert also names its devices.
    const named = devices.length > 1 ? devices.filter((one) => one !== BRIDGE) : devices;
    const device = named.find((one) => !isTrue(notice, one));
    if (device === undefined) return [];
    const output =
      all.find(({ output }) => device.includes(output.name) || device === output.id)?.output.name ?? "site";
    return { output, atMs, rule: "false alert", text: `${code} ${device}: ${summary}` } as const;
  });
}

function wasAway({ site, judged, input, device, fromMs, toMs }: Case, earlierMs: number): boolean {
  const outages = [
    ...judged.map(({ output }) => output.device.unreachable),
    ...(input ? [input.unreachable] : []),
    ...(device.startsWith("s-") ? [site.deaf] : []),
  ];
  return outages.some((spans) => spans.find(fromMs - earlierMs, toMs));
}

function wasHeld(
  { judged, fromMs, toMs }: Case,
  earlierMs: number,
  isMeant: (claim: Claim) => boolean,
): boolean {
  return judged.some(({ verdict }) =>
    verdict.claims.some((claim) => isMeant(claim) && mayHold(claim, fromMs - earlierMs, toMs)),
  );
}

/**
 * The pin has changed unseen, by a power cut or at a polled device, a timed decision has met a fault, or the site has
 * lost data.
 */
function wasUncertain({ site, fromMs, toMs }: Case, { output, verdict }: Judged): boolean {
  const { device, pin, pollMs } = output;
  const outages = device.unreachable.all.filter(
    (span) => span.fromMs <= toMs && span.toMs > fromMs - EVENT_MS,
  );
  const isTimed = ({ timerMs, rank }: Claim): boolean => timerMs !== undefined || rank === RANK.override;
  return (
    site.losses.some((loss) => loss.toMs <= toMs) ||
    (pollMs > 0 &&
      output.entries.some(
        ({ kind, atMs }) => kind === "press" && atMs > fromMs - EVENT_MS && atMs <= toMs,
      )) ||
    outages.some(
      (span) =>
        pin.some(({ atMs }) => atMs >= span.fromMs - pollMs - 1000 && atMs <= span.toMs + LOOK_MS) ||
        verdict.claims.some((claim) => isTimed(claim) && mayHold(claim, span.fromMs, span.toMs)),
    )
  );
}

function hadFault(names: readonly string[], earlierMs = 0): (one: Case) => boolean {
  return ({ site, fromMs, toMs }) =>
    names.some((name) => site.faults.get(name)?.find(fromMs - earlierMs, toMs));
}
