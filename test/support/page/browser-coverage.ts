/** Writes the counters of a browser's pages in the form in which Node writes its own (NODE_V8_COVERAGE). */
import { randomUUID } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { ROOT } from "../processes.ts";

const FOLDERS = ["build/ui", "build/ui/fleet"];

const savers = new WeakMap<Page, () => Promise<void>>();

/** Call this before a click that loads another document. It does nothing outside a coverage run. */
export async function saveCounters(page: Page): Promise<void> {
  await savers.get(page)?.();
}

/** A page's counters are lost when it closes or loads another document, so they are saved before that. */
export function countInPages(browser: Browser, folder: string): void {
  const saves: (() => Promise<void>)[] = [];
  const saveAll = () => Promise.all(saves.map((save) => save()));
  before(browser, "close", saveAll);
  // Browser.newPage() calls these two as well.
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    const context = await newContext(options);
    before(context, "close", saveAll);
    const newPage = context.newPage.bind(context);
    context.newPage = async () => {
      const page = await newPage();
      const save = await startCounting(page, folder);
      saves.push(save);
      savers.set(page, save);
      for (const method of ["goto", "reload", "close"] as const) before(page, method, save);
      return page;
    };
    return context;
  };
}

async function startCounting(page: Page, folder: string): Promise<() => Promise<void>> {
  const session = await page.context().newCDPSession(page);
  await session.send("Profiler.enable");
  await session.send("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return async () => {
    // Tabs share a process, and the first one that closes ends the counting for all of them.
    const taken = await session.send("Profiler.takePreciseCoverage").catch(() => ({ result: [] }));
    const result = taken.result.flatMap((script) =>
      FOLDERS.map((built) => join(ROOT, built, basename(script.url)))
        .filter((path) => existsSync(`${path}.map`))
        .map((path) => ({ ...script, url: pathToFileURL(path).href })),
    );
    if (result.length > 0)
      writeFileSync(join(folder, `page-${randomUUID()}.json`), JSON.stringify({ result }));
  };
}

function before<Owner extends object>(
  owner: Owner,
  method: keyof Owner,
  first: () => Promise<unknown>,
): void {
  const original = owner[method] as (...args: unknown[]) => unknown;
  Reflect.set(owner, method, (...args: unknown[]) => first().then(() => original.apply(owner, args)));
}
