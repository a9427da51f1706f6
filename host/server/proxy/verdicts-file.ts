/** canaries.json in the data folder: which canaries were taken back, so that a restart brings none back. */
import { join, resolve } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { changeText, readText } from "../../io/access-store.ts";
import type { Logger } from "../../io/seams.ts";
import type { Verdicts } from "../../library/proxy/route.ts";

/** Throws CONFIG_INVALID, FILE_UNREADABLE. */
export function openVerdicts(data: string, logger: Logger): Verdicts & { written(): Promise<void> } {
  const path = join(resolve(data), "canaries.json");
  const reasons = parse(readText(path), path);
  let writing = Promise.resolve();
  const write = (): void => {
    writing = writing
      .then(() =>
        changeText(path, async () => ({ text: `${JSON.stringify([...reasons])}\n`, result: undefined })),
      )
      .catch((error: unknown) =>
        logger.error(
          "canary results could not be saved, so a restart would re-enable a canary that was rolled back",
          { error },
        ),
      );
  };
  return {
    get: (key) => reasons.get(key),
    set: (key, reason) => {
      reasons.set(key, reason);
      write();
    },
    keep: (keys) => {
      const gone = [...reasons.keys()].filter((key) => !keys.includes(key));
      for (const key of gone) reasons.delete(key);
      if (gone.length > 0) write();
    },
    written: () => writing,
  };
}

function parse(text: string | undefined, path: string): Map<string, string> {
  try {
    return new Map(JSON.parse(text ?? "[]") as [string, string][]);
  } catch (cause) {
    const message = `${path} is damaged. Move it away; each canary then gets a new trial.`;
    throw new TardigradeError("CONFIG_INVALID", message, { cause });
  }
}
