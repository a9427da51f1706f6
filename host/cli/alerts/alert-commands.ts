/** `tardi alerts`: what is wrong at a site, and answers to it. */
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { listQuiet, termsOf, wordOfState } from "../../model/alerts/quiet.ts";
import type { AlertMatch, Quiet, Silence, Undelivered } from "../../model/service/alerts.ts";
import { factsOf, localTime, oneLine } from "../../observe/alert-text.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { bold, dim, green, print, printJson, red, yellow } from "../../terminal/output.ts";
import { siteOptionsOf } from "../arguments.ts";
import { type SiteOptions, withBridge } from "../site/site-commands.ts";

/** A receiver may take 30 s to fail. */
const TEST_MS = 40_000;
const UNDELIVERED_SHOWN = 10;

interface Options extends SiteOptions {
  readonly comment?: string;
}

export async function listCommand(options: Options & { readonly all?: boolean }): Promise<void> {
  const [every, silences, undelivered, quiet] = await withBridge(options, (bridge) =>
    Promise.all([
      bridge.request("alerts"),
      bridge.request("silences"),
      // A log-in that is limited to tags learns nothing about the receivers.
      bridge.request("receivers/undelivered").catch(ignoring("FORBIDDEN")),
      bridge.request("alerts/quiet"),
    ]),
  );
  const alerts = every.filter(({ clearedMs }) => options.all || clearedMs === undefined);
  if (options.json) return printJson({ alerts, silences, undelivered, quiet });
  if (alerts.length === 0) print(`No alert is open at site ${options.site}.`);
  for (const alert of alerts) {
    const { id, state = "raised", severity, summary, message } = alert;
    const mark =
      state === "raised" ? red(severity) : (state === "resolved" ? green : yellow)(wordOfState(state));
    print(`${mark}  ${bold(oneLine(summary ?? message))}`);
    for (const [heading, text] of [...factsOf(alert), ["Id", oneLine(id)] as const])
      print(`  ${dim(heading.padEnd(13))}${text}`);
    print("");
  }
  for (const one of quiet) print(lineOf(one));
  printUndelivered(undelivered ?? []);
}

export async function quietCommand(options: Options): Promise<void> {
  const quiet = await withBridge(options, (bridge) => bridge.request("alerts/quiet"));
  if (options.json) return printJson(quiet);
  if (quiet.length === 0)
    print(`Nothing is acknowledged, shelved or out of service at site ${options.site}.`);
  for (const one of quiet) print(lineOf(one));
}

function printUndelivered(all: readonly Undelivered[]): void {
  const headingOf = ({ state, receiver, address }: Undelivered): string =>
    `${state === "waiting" ? "Not yet delivered" : "Never delivered"} to ${receiver}${address ? ` (${address})` : ""}`;
  for (const [heading, alike] of Map.groupBy(all, headingOf)) {
    print(`${yellow(heading)}: ${oneLine(alike[0]?.reason ?? "No attempt has failed.")}`);
    for (const { timeMs, status, summary } of alike.slice(0, UNDELIVERED_SHOWN))
      print(`  ${dim(localTime(timeMs))}  ${status === "resolved" ? "Resolved: " : ""}${oneLine(summary)}`);
    if (alike.length > UNDELIVERED_SHOWN) print(`  and ${alike.length - UNDELIVERED_SHOWN} more`);
  }
}

export async function acknowledgeCommand(
  id: string,
  options: Options & { readonly for?: number },
): Promise<void> {
  const alert = await withBridge(options, (bridge) =>
    bridge.request("alert/acknowledge", {
      id,
      comment: options.comment,
      forMs: options.for && options.for * 1000,
    }),
  );
  if (options.json) return printJson(alert);
  const { acknowledgedUntilMs: untilMs, summary, message } = alert;
  const end = untilMs === undefined ? "for as long as it lasts" : `until ${localTime(untilMs)}`;
  print(`Acknowledged: ${oneLine(summary ?? message)}. It is neither escalated nor repeated ${end}.`);
}

export async function silenceCommand(
  kind: Silence["kind"],
  id: string,
  options: Options & AlertMatch & { readonly for: number; readonly from?: number; readonly all?: boolean },
): Promise<void> {
  const { device, tag, place, gateway, code, comment } = options;
  const match = { alert: id || undefined, device, tag, place, gateway, code };
  const selectsAll = Object.values(match).every((one) => one === undefined);
  if (options.all ? !selectsAll : kind === "silence" && selectsAll)
    throw new TardigradeError(
      "ARGUMENT",
      "Name an alert, or select alerts with --device, --tag, --place, --gateway or --code. To shelve " +
        "those of the whole site, give --all alone.",
    );
  const request = { kind, match, comment, fromMs: options.from, forMs: options.for * 1000 };
  const silence = await withBridge(options, (bridge) => bridge.request("silence/add", request));
  if (options.json) return printJson(silence);
  const end = nextStep`tardi alerts unshelve ${silence.id} ${siteOptionsOf(options)}`;
  print(`${listQuiet({ alerts: [], silences: [silence] }).map(lineOf)}\nTo end it early: ${end}`);
}

export async function unsilenceCommand(id: string, options: Options): Promise<void> {
  await withBridge(options, (bridge) => bridge.request("silence/end", { id }));
  if (options.json) return printJson({ ended: id });
  print(`The shelving ${id} has ended.`);
}

export async function testCommand(options: Options): Promise<number> {
  const tests = await withBridge(options, (bridge) =>
    bridge.request("receivers/test", {}, { timeoutMs: TEST_MS }),
  );
  if (options.json) printJson(tests);
  else if (tests.length === 0)
    print("No alert receiver is configured. Add one under alerts.receivers in the settings.");
  else
    for (const { receiver, ok, reason = "" } of tests)
      print(`${receiver}: ${ok ? green("sent") : red(oneLine(reason))}`);
  return tests.length > 0 && tests.every(({ ok }) => ok) ? 0 : 1;
}

function lineOf(quiet: Quiet): string {
  const { way, what, comment, silence } = quiet;
  const terms = termsOf(quiet, Date.now(), localTime);
  return `${yellow(way.padEnd(14))}  ${oneLine(`${what}: ${terms}${comment ? `: ${comment}` : ""}${silence ? ` (id ${silence})` : ""}`)}`;
}
