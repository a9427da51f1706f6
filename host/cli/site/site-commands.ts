/** Commands that ask a running gateway: devices, monitor, command, shadow. */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { requestError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { argumentValue } from "../../../protocols/typed-value.ts";
import { BridgeClient, type BridgeOptions } from "../../client/bridge-client.ts";
import { followProgress } from "../../client/command-progress.ts";
import { ifExpected } from "../../client/registration-client.ts";
import { setAndHearRefusal } from "../../client/set-desired.ts";
import { systemClock } from "../../io/clock.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import type { ShadowView } from "../../model/service/shadows.ts";
import { isAsleep } from "../../model/sleep.ts";
import { timeoutForSleeper, waitingText } from "../../model/waiting.ts";
import { unknownSettingText } from "../../model/wording/unknown-setting.ts";
import { LiveTable } from "../../terminal/fleet-table.ts";
import { nextStep } from "../../terminal/next-step.ts";
import {
  age,
  clockTime,
  dim,
  green,
  note,
  print,
  printJson,
  red,
  rewriteLine,
  table,
} from "../../terminal/output.ts";

export const TIMEOUT_MS = 10_000;
/** How long `tardi command` waits to learn whether the device sleeps. */
const LOOK_UP_MS = 3000;

export interface SiteOptions extends BridgeOptions {
  readonly json?: boolean;
}

export async function withBridge<T>(
  options: SiteOptions,
  work: (bridge: BridgeClient) => Promise<T>,
): Promise<T> {
  const bridge = await BridgeClient.open(options);
  try {
    return await work(bridge);
  } finally {
    await bridge.close();
  }
}

export async function devicesCommand(options: SiteOptions): Promise<void> {
  const devices = await withBridge(options, (bridge) => bridge.request("devices"));
  if (options.json) return printJson(devices);
  if (devices.length === 0) {
    return print(
      `No device has connected to site ${options.site} yet. Connect one to ${options.url}, ` +
        `or stop the gateway and try the demo with \`${nextStep`tardi start`}\`.`,
    );
  }
  const nowMs = systemClock().wallMs();
  const more = COLUMNS.filter(({ textOf }) => devices.some((device) => textOf(device) !== undefined));
  const rows = devices.map((device) => [
    device.label === undefined ? device.id : `${device.id} (${device.label})`,
    stateText(device, nowMs),
    device.board,
    `${device.app} ${device.version}`,
    `${age(nowMs - device.lastSeenMs)} ago`,
    device.counts.readings,
    device.counts.dropped,
    device.counts.errors,
    ...more.map(({ textOf }) => textOf(device) ?? "–"),
  ]);
  const heads = ["device", "state", "board", "app", "seen", "readings", "dropped", "errors"];
  print(table([...heads, ...more.map(({ head }) => head)], rows));
}

function stateText(device: DeviceSummary, nowMs: number): string {
  if (isAsleep(device, nowMs)) {
    const text = `asleep until ${clockTime(device.asleepUntilMs, nowMs)}`;
    return device.stopped ? red(`stopped, ${text}`) : text;
  }
  return device.state !== "online" ? red(device.state) : device.stopped ? red("stopped") : green("online");
}

/** Shown where a device has something to say there. */
const COLUMNS: readonly {
  readonly head: string;
  readonly textOf: (device: DeviceSummary) => string | undefined;
}[] = [
  { head: "waiting", textOf: ({ waiting }) => waiting && waitingText(waiting) },
  { head: "revision", textOf: ({ revision }) => revision },
  { head: "chip", textOf: ({ chipId }) => chipId },
  { head: "place", textOf: ({ place }) => place },
  { head: "tags", textOf: ({ tags }) => tags?.join(" ") },
  { head: "service", textOf: ({ isOutOfService }) => (isOutOfService ? "out of service" : undefined) },
];

/** Until Ctrl-C, or for `seconds`. */
export async function monitorCommand(options: SiteOptions & { readonly for?: number }): Promise<void> {
  const bridge = await BridgeClient.open(options, true);
  const live = new LiveTable(bridge.client, options.site);
  const clock = systemClock();
  const draws = process.stdout.isTTY && !options.json;
  await live.open(draws ? () => `${options.url}   Ctrl-C ends` : undefined);
  await new Promise<void>((resolve) => {
    process.once("SIGINT", resolve);
    process.once("SIGTERM", resolve);
    if (options.for !== undefined) clock.alarm(options.for * 1000, resolve);
    else if (!draws) clock.alarm(2_000, resolve);
  });
  await live.close();
  if (options.json) printJson(Object.fromEntries(live.devices));
  else if (!draws) print(`${live.summary()}\n${live.render(Number.MAX_SAFE_INTEGER)}`);
  await bridge.close();
}

/**
 * `name=value` pairs: true and false are booleans, what looks like a number is one, null (shadow only)
 * removes. What stands in double quotes is a text.
 */
export function parsePairs(pairs: readonly string[], allowsNull: false): Record<string, Value>;
export function parsePairs(pairs: readonly string[], allowsNull: true): Record<string, Value | null>;
export function parsePairs(pairs: readonly string[], nullable: boolean): Record<string, Value | null> {
  const values: Record<string, Value | null> = {};
  for (const pair of pairs) {
    const at = pair.indexOf("=");
    if (at < 1) {
      const example = nullable ? "fanOnC=27.5" : "seconds=5";
      const blanks = pairs.includes("=") ? " Leave out the spaces around =." : "";
      throw requestError(`"${pair}" is not name=value, for example ${example}.${blanks}`);
    }
    const text = pair.slice(at + 1);
    values[pair.slice(0, at)] = text === "null" && nullable ? null : argumentValue(text);
  }
  return values;
}

export interface CommandOptions extends SiteOptions {
  /** Seconds. */
  readonly timeout?: number;
  readonly key?: string;
}

export async function commandCommand(
  device: string,
  name: string,
  pairs: readonly string[],
  options: CommandOptions,
): Promise<void> {
  checkDeviceId(device);
  // A broker may deliver a request twice.
  const idempotencyKey = options.key ?? crypto.randomUUID();
  const args = parsePairs(pairs, false);
  const view = await withBridge(options, async (bridge) => {
    const timeoutMs = await timeoutFor(bridge, device, options);
    const request = { device, name, args, timeoutMs, idempotencyKey };
    const { isTTY } = process.stderr;
    const show = (percent: number) =>
      (isTTY ? rewriteLine : note)(`${device} is running ${name}: ${percent} %`);
    const stop = options.json ? undefined : followProgress(bridge, request, show);
    return bridge.request("command", request, { timeoutMs: timeoutMs + 5_000 }).finally(() => {
      stop?.();
      if (isTTY) rewriteLine("");
    });
  });
  if (options.json) return printJson(view);
  const took = view.endedMs === undefined ? "" : dim(` after ${Math.round(view.endedMs - view.sentMs)} ms`);
  print(`${device} answered ${name}${view.result === undefined ? "" : `: ${view.result}`}${took}`);
}

/** Without --timeout, a command waits for a board that sleeps. */
async function timeoutFor(
  bridge: BridgeClient,
  id: string,
  { timeout, json }: CommandOptions,
): Promise<number> {
  const givenMs = timeout === undefined ? undefined : timeout * 1000;
  // The command's own request reports any failure.
  const device = await bridge
    .request("device", { device: id }, { timeoutMs: LOOK_UP_MS })
    .catch(ignoring(OUTAGES, "DEVICE_UNKNOWN", "FORBIDDEN", "REQUEST_UNKNOWN"));
  const nowMs = systemClock().wallMs();
  const sleeperMs = device && timeoutForSleeper(device, nowMs);
  if (device?.asleepUntilMs === undefined || sleeperMs === undefined) return givenMs ?? TIMEOUT_MS;
  const timeoutMs = givenMs ?? sleeperMs;
  if (!json)
    note(
      `${id} is asleep until ${clockTime(device.asleepUntilMs, nowMs)}. The gateway keeps the command until ` +
        `${clockTime(nowMs + timeoutMs, nowMs)}, even if you stop waiting with Ctrl-C.`,
    );
  return timeoutMs;
}

export async function shadowGetCommand(device: string, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  printShadow(await withBridge(options, (bridge) => bridge.request("shadow/get", { device })), options);
}

export async function shadowSetCommand(
  device: string,
  pairs: readonly string[],
  options: SiteOptions & { readonly enforce?: boolean },
): Promise<void> {
  checkDeviceId(device);
  const desired = parsePairs(pairs, true);
  const keys = Object.keys(desired);
  const request = { device, desired, ...(options.enforce && { enforce: true as const }) };
  const shadow = await withBridge(options, (bridge) => {
    const set = options.json ? bridge.request("shadow/set", request) : setAndHearRefusal(bridge, request);
    return set.catch(
      ifExpected(bridge, device, () => {
        if (!options.enforce) return bridge.request("device/prepare", { device, desired });
        throw requestError(`${device} has not connected yet, so leave out --enforce until it has.`);
      }),
    );
  });
  if (!("reported" in shadow))
    return options.json
      ? printJson(shadow)
      : print(
          `${device} has not connected yet. The gateway checks and sends these settings when it does, and \`${nextStep`tardi device registrations`}\` shows them until then.`,
        );
  printShadow(shadow, options, keys);
  const known = Object.keys(shadow.reported);
  if (!options.json && known.length > 0)
    for (const key of keys) {
      const warning = desired[key] === null ? undefined : unknownSettingText(device, key, known);
      if (warning !== undefined) note(warning);
    }
  if (keys.some((key) => shadow.refused?.[key])) process.exitCode = 1;
}

/** The device has had no time to confirm the keys in `justSet`. */
export function printShadow(
  shadow: ShadowView,
  options: Pick<SiteOptions, "json">,
  justSet: readonly string[] = [],
): void {
  if (options.json) return printJson(shadow);
  const keys = [...new Set([...Object.keys(shadow.desired), ...Object.keys(shadow.reported)])].sort();
  const show = (value: Value | undefined) => (value === undefined ? dim("–") : String(value));
  const difference = (key: string) => (justSet.includes(key) ? "not confirmed yet" : red("differs"));
  const rows = keys.map((key) => [
    key,
    show(shadow.desired[key]),
    show(shadow.reported[key]),
    shadow.overruled?.[key]
      ? red(`overruled by ${shadow.overruled[key]}`)
      : key in shadow.delta
        ? difference(key)
        : key in shadow.reported
          ? green("in step")
          : dim("kept for a rollback"),
  ]);
  print(`${shadow.device}  desired version ${shadow.version}, reported ${shadow.reportedVersion}`);
  print(
    rows.length === 0
      ? "The device has no desired or reported settings yet."
      : table(["key", "desired", "reported", ""], rows),
  );
  for (const [key, { reported }] of Object.entries(shadow.tables ?? {}))
    if (reported !== undefined) print(`${key}=${JSON.stringify(reported)}`);
  for (const [key, { value, reason }] of Object.entries(shadow.refused ?? {}))
    print(`${red("refused")}  ${key}=${value}: ${reason}`);
  for (const { key, writes } of shadow.conflicts ?? []) {
    const [first, ...others] = writes.map(
      ({ gateway, value = "removed" }) => `${value}${gateway ? ` at ${gateway}` : ""}`,
    );
    print(
      `${red("conflict")}  ${key}: ${first} is in effect, not ${others.join(" or ")}. Set the value again to resolve the conflict.`,
    );
  }
}
