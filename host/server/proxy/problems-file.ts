/**
 * Takes a proxy's problems to the gateway that shares its data folder, which makes alerts of them. Each
 * running proxy keeps a file proxy-RUN.json. It writes the file again at intervals, and removes it when it is
 * stopped. So a file that no longer changes is that of a proxy that has crashed or hangs.
 */
import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readText } from "../../io/access-store.ts";
import { giveToFolder } from "../../io/durable-files.ts";
import { every } from "../../io/every.ts";
import { removeWhenFreeSync, renameWhenFreeSync } from "../../io/machine/busy-files.ts";
import type { Clock, Dispose, Logger } from "../../io/seams.ts";
import type { ProxyProblem } from "../../model/alerts/settings.ts";

const NAME = /^proxy-[0-9a-f-]{36}\.json$/;
const LOOK_MS = 1000;
const HEARTBEAT_MS = 30_000;
const SILENT_MS = 3 * HEARTBEAT_MS;

export function publishProblems(
  data: string,
  find: (nowMs: number) => readonly ProxyProblem[],
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Dispose {
  const path = join(data, `proxy-${randomUUID()}.json`);
  let written: string | undefined;
  let isFailing = false;
  const look = (): void => {
    const nowMs = clock.monotonicMs();
    const text = JSON.stringify({ beat: Math.floor(nowMs / HEARTBEAT_MS), problems: find(nowMs) });
    // Without a data folder there is no gateway.
    if ((text === written && existsSync(path)) || !existsSync(data)) return;
    try {
      // This proxy replaces those that have died. One that still runs writes its file again.
      if (written === undefined) for (const other of filesIn(data)) removeWhenFreeSync(other);
      writeFileSync(`${path}.partial`, text);
      giveToFolder(`${path}.partial`);
      renameWhenFreeSync(`${path}.partial`, path);
      [written, isFailing] = [text, false];
    } catch (error) {
      if (!isFailing)
        logger.warn("the proxy cannot write to the data folder, so it raises no alerts", { error });
      isFailing = true;
    }
  };
  look();
  const stop = every(LOOK_MS, clock, look);
  return () => {
    stop();
    if (written !== undefined) removeWhenFreeSync(path);
  };
}

/** The returned function gives undefined while it is not known whether a proxy is alive. */
export function problemReader(data: string, clock: Clock): () => readonly ProxyProblem[] | undefined {
  let seen = new Map<
    string,
    { readonly text: string; readonly sinceMs: number; readonly hasChanged: boolean }
  >();
  return () => {
    const nowMs = clock.monotonicMs();
    seen = new Map(
      filesIn(data).map((path) => {
        const [text, known] = [readText(path) ?? "", seen.get(path)];
        return [
          path,
          known?.text === text ? known : { text, sinceMs: nowMs, hasChanged: known !== undefined },
        ];
      }),
    );
    const problems: ProxyProblem[] = [];
    for (const [path, { text, sinceMs, hasChanged }] of seen) {
      if (nowMs - sinceMs >= SILENT_MS) {
        const advice = `Start \`tardi proxy\` again. If it is no longer needed, delete ${path}.`;
        problems.push({ id: "down", code: "PROXY_DOWN", summary: "The proxy has crashed or hangs", advice });
      } else if (!hasChanged) return undefined;
      problems.push(...problemsIn(text));
    }
    return problems;
  };
}

function filesIn(data: string): string[] {
  return readdirSync(data)
    .filter((name) => NAME.test(name))
    .map((name) => join(data, name));
}

/** A power cut may leave the file empty. */
function problemsIn(text: string): readonly ProxyProblem[] {
  try {
    return [...JSON.parse(text).problems];
  } catch {
    return [];
  }
}
