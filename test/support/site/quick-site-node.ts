/** A node whose gateway is a process, but whose other commands run inside the test's process. */
import { vi } from "vitest";
import { runInProcess } from "../command-line.ts";
import type { Ran } from "../processes.ts";
import { IS_HUNT } from "../tier.ts";
import { SiteNode } from "./site-node.ts";

export class QuickSiteNode extends SiteNode {
  /** The hunt starts a process for each command, as a user does. */
  override async tardi(...args: string[]): Promise<Ran> {
    if (IS_HUNT || args.join(" ").startsWith("gateway run")) return super.tardi(...args);
    const before = process.env.HOOK_TOKEN;
    vi.stubEnv("HOOK_TOKEN", "secret");
    return runInProcess(args, this.folder).finally(() => vi.stubEnv("HOOK_TOKEN", before));
  }
}
