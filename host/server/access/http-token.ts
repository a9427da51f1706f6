/** The configuration's token; one that stands in a file can be changed while the gateway runs. */
import { readFileSync } from "node:fs";
import { TardigradeError } from "../../../protocols/error.ts";
import { savedText } from "../../../protocols/saved-text.ts";
import type { ApiOptions } from "../../api/server.ts";
import type { Config } from "../../config/load.ts";
import type { Logger } from "../../io/seams.ts";

export interface HttpToken {
  /** For startApi. */
  readonly options: Pick<ApiOptions, "token" | "onTokenRenewed">;
  /** Reads the file again; one that cannot be read leaves the former token in force. */
  reload(): void;
}

/** Throws FILE_UNREADABLE. */
export function openHttpToken({ http }: Config, logger: Logger): HttpToken {
  const { token = http.tokenFile && firstLineOf(http.tokenFile), tokenFile } = http;
  if (token === undefined) return { options: {}, reload: () => undefined };
  if (token === "")
    logger.warn("the token file is empty, so nobody can log in with http.token", { tokenFile });
  let current = token;
  const listeners = new Set<(renewed: string) => void>();
  return {
    options: { token, onTokenRenewed: (listener) => void listeners.add(listener) },
    reload: () => {
      if (tokenFile === undefined) return;
      try {
        const renewed = firstLineOf(tokenFile);
        if (renewed === "" || renewed === current) return;
        current = renewed;
        for (const listener of listeners) listener(renewed);
      } catch (error) {
        logger.error("the token could not be reloaded, so the previous one stays in use", { error });
      }
    },
  };
}

function firstLineOf(tokenFile: string): string {
  try {
    return savedText(readFileSync(tokenFile), { name: tokenFile }).split("\n", 1)[0]?.trim() ?? "";
  } catch (cause) {
    if (cause instanceof TardigradeError) throw cause;
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `The token file ${tokenFile} cannot be read: ${(cause as Error).message}`,
      { cause },
    );
  }
}
