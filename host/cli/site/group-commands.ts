/** `tardi command` and `tardi shadow set` for all devices that have a tag. */

import type { InputOf } from "../../gateway/assembly/operation-table.ts";
import type { GroupProgress } from "../../model/group-report.ts";
import { tagOf } from "../../model/tags.ts";
import { print, printJson, progress, red, table } from "../../terminal/output.ts";
import {
  type CommandOptions,
  parsePairs,
  type SiteOptions,
  TIMEOUT_MS,
  withBridge,
} from "./site-commands.ts";

export async function commandGroupCommand(
  group: string,
  name: string,
  pairs: readonly string[],
  options: CommandOptions,
): Promise<void> {
  const timeoutMs = options.timeout === undefined ? TIMEOUT_MS : options.timeout * 1000;
  // A broker may deliver a request twice.
  const idempotencyKey = options.key ?? crypto.randomUUID();
  const request = { name, args: parsePairs(pairs, false), timeoutMs, idempotencyKey };
  await ask({ group, verb: "command", request, timeoutMs, deed: `answered ${name}` }, options);
}

export async function shadowSetGroupCommand(
  group: string,
  pairs: readonly string[],
  options: SiteOptions & { readonly enforce?: boolean },
): Promise<void> {
  const request = { desired: parsePairs(pairs, true), ...(options.enforce && { enforce: true }) };
  const deed = "have it as their desired state";
  await ask({ group, verb: "shadow/set", request, timeoutMs: TIMEOUT_MS, deed }, options);
}

interface Asked {
  readonly group: string;
  readonly verb: "command" | "shadow/set";
  readonly request: Omit<InputOf<"command">, "device"> | Omit<InputOf<"shadow/set">, "device">;
  /** For each device. */
  readonly timeoutMs: number;
  /** What those did that did not fail. */
  readonly deed: string;
}

/** A line that counts, then those that failed; the exit code says whether any did. */
async function ask({ group, verb, request, timeoutMs, deed }: Asked, options: SiteOptions): Promise<void> {
  const tag = tagOf(group);
  const line = options.json ? undefined : progress(`Sending to tag:${tag}`);
  const onProgress = (data: unknown): void => {
    const { devices, done, failed } = data as GroupProgress;
    line?.update(`${done} of ${devices}${failed === 0 ? "" : `, ${failed} failed`}`);
  };
  try {
    const { devices, outcomes } = await withBridge(options, (bridge) =>
      bridge.request(verb, { tag, ...request }, { timeoutMs: timeoutMs + 5_000, onProgress }),
    );
    line?.clear();
    const failed = outcomes.filter(({ outcome }) => outcome !== "ok");
    if (failed.length > 0) process.exitCode = 1;
    if (options.json) return printJson({ tag, devices, outcomes });
    print(`${devices - failed.length} of ${devices} devices in tag:${tag} ${deed}.`);
    const rows = failed.map(({ device, outcome, message = "" }) => [device, red(outcome), message]);
    if (rows.length > 0) print(table(["failed", "code", "why"], rows));
  } catch (error) {
    line?.clear();
    throw error;
  }
}
