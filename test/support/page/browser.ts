/** Chromium, and what a page must not have. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { type Browser, chromium, type Page } from "playwright-core";
import { countInPages } from "./browser-coverage.ts";

/** The shell is the same engine without a browser around it, and takes less of the processor. */
const CHROMIUM = [
  "/usr/bin/chromium-headless-shell",
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
];
const FLAGS = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  // Twenty tabs of one site need no twenty processes.
  "--process-per-site",
  // For the site behind nginx, whose certificate only this test knows.
  "--ignore-certificate-errors",
  "--host-resolver-rules=MAP iot.example.com 127.0.0.1",
];
const AXE = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

export async function launchBrowser(): Promise<Browser> {
  const executablePath = CHROMIUM.find((path) => existsSync(path));
  if (executablePath === undefined)
    throw new Error("This test needs Chromium: install the Debian package `chromium`.");
  const browser = await chromium.launch({ executablePath, args: FLAGS });
  if (process.env.NODE_V8_COVERAGE) countInPages(browser, process.env.NODE_V8_COVERAGE);
  return browser;
}

/** Elements that reach beyond the screen, or hide some of their words. The topology scrolls by design. */
export function cutOff(page: Page): Promise<string[]> {
  return page.evaluate(() =>
    [
      ...document.querySelectorAll(
        "body *:not(.hidden, .plot, .plot *, .topology, .topology *, input, select)",
      ),
    ]
      .filter(
        (element) =>
          element.getBoundingClientRect().right > innerWidth + 1 ||
          (element.scrollWidth > element.clientWidth + 1 &&
            getComputedStyle(element).overflowX !== "visible" &&
            element.textContent !== ""),
      )
      .map((element) => `cut off: ${element.outerHTML.slice(0, 120)}`)
      .concat(document.documentElement.scrollWidth > innerWidth ? ["the page scrolls sideways"] : []),
  );
}

/** Ordinary words that are broken across two lines. A long id or address may be. */
export function brokenWords(page: Page): Promise<string[]> {
  return page.evaluate(() => {
    const broken: string[] = [];
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (let node = texts.nextNode(); node !== null; node = texts.nextNode())
      for (const { 0: word, index } of node.textContent?.matchAll(
        /(?<!\S)[\p{L}\d]{2,20}(?=[.,:;]?(\s|$))/gu,
      ) ?? []) {
        const range = new Range();
        range.setStart(node, index);
        range.setEnd(node, index + word.length);
        const tops = new Set([...range.getClientRects()].map(({ top }) => Math.round(top)));
        if (tops.size > 1 && !node.parentElement?.closest(".hidden"))
          broken.push(`broken word: ${word} in ${node.parentElement?.outerHTML.slice(0, 80)}`);
      }
    return broken;
  });
}

/** Faults of any impact; the script is evaluated, since the page's policy lets no other in. */
export async function axe(page: Page): Promise<string[]> {
  if (await page.evaluate(() => !("axe" in globalThis))) await page.evaluate(readFileSync(AXE, "utf8"));
  return page.evaluate(async () => {
    const { axe: checker } = globalThis as unknown as {
      axe: {
        run(
          options: object,
        ): Promise<{ violations: { id: string; impact: string; nodes: { html: string }[] }[] }>;
      };
    };
    const { violations } = await checker.run({ resultTypes: ["violations"] });
    return violations.map(({ id, impact, nodes }) => `${impact} ${id}: ${nodes[0]?.html.slice(0, 160)}`);
  });
}
