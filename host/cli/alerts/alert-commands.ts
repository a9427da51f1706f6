/** `tardi alerts`: what is wrong at a site, and answers to it. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { AlertMatch, Silence, Undelivered } from "../../model/service/alerts.ts";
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
  const [every, silences, undelivered] = await withBridge(options, (bridge) =>
    Promise.all([
      bridge.request("alerts"),
      bridge.request("silences"),
      // A gateway of version 0.4.0 does not know this request.
      bridge.request("receivers/undelivered").catch(() => undefined),
    ]),
  );
  const alerts = every.filter(({ clearedMs }) => options.all || clearedMs === undefined);
  if (options.json) return printJson({ alerts, silences, undelivered });
  if (alerts.length === 0) print(`No alert is open at site ${options.site}.`);
  for (const alert of alerts) {
    const { id, state = "raised", severity, summary, message } = alert;
    const mark = state === "raised" ? red(severity) : (state === "resolved" ? green : yellow)(state);
    print(`${mark}  ${bold(oneLine(summary ?? message))}`);
    for (const [heading, text] of [...factsOf(alert), ["Id", oneLine(id)] as const])
      print(`  ${dim(heading.padEnd(13))}${text}`);
    print("");
  }
  for (const silence of silences) print(lineOf(silence));
  printUndelivered(undelivered ?? []);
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

export async function acknowledgeCommand(id: string, options: Options): Promise<void> {
  const alert = await withBridge(options, (bridge) =>
    bridge.request("alert/acknowledge", { id, comment: options.comment }),
  );
  if (options.json) return printJson(alert);
  print(
    `Acknowledged: ${oneLine(alert.summary ?? alert.message)}. The alert will not be escalated, and ` +
      "ends when the problem is gone.",
  );
}

export async function silenceCommand(
  kind: Silence["kind"],
  id: string,
  options: Options & AlertMatch & { readonly for: number; readonly from?: number },
): Promise<void> {
  const { device, tag, place, gateway, code, comment } = options;
  const match = { alert: id || undefined, device, tag, place, gateway, code };
  if (kind === "silence" && Object.values(match).every((one) => one === undefined))
    throw new TardigradeError(
      "ARGUMENT",
      "Name an alert, or select alerts with --device, --tag, --place, --gateway or --code. To silence " +
        "the whole site, use `tardi alerts maintenance`.",
    );
  const request = { kind, match, comment, fromMs: options.from, forMs: options.for * 1000 };
  const silence = await withBridge(options, (bridge) => bridge.request("silence/add", request));
  if (options.json) return printJson(silence);
  const end = nextStep`tardi alerts unsilence ${silence.id} ${siteOptionsOf(options)}`;
  print(`${lineOf(silence)}\nTo end it early: ${end}`);
}

export async function unsilenceCommand(id: string, options: Options): Promise<void> {
  await withBridge(options, (bridge) => bridge.request("silence/end", { id }));
  if (options.json) return printJson({ ended: id });
  print(`Silence ${id} has ended.`);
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

function lineOf({ id, kind, match, fromMs, untilMs, by, comment }: Silence): string {
  const what =
    Object.entries(match)
      .map((entry) => entry.join(" "))
      .join(", ") || "the whole site";
  return oneLine(
    `${kind} ${id}: ${what}, ${localTime(fromMs)} to ${localTime(untilMs)}, by ${by}${comment ? `: ${comment}` : ""}`,
  );
}
