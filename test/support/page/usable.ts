/** The checks that every view of every page must pass. */
import type { Page } from "playwright-core";
import { expect } from "vitest";
import { IS_HUNT } from "../tier.ts";
import { axe, brokenWords, cutOff } from "./browser.ts";
import { keyboardFaults } from "./keyboard.ts";

const [PHONE, TABLET, DESKTOP] = [360, 800, 1280];

/**
 * Checks the layout at three widths, axe's rules on a dark phone, and the keyboard on a light desktop.
 * The hunt checks phone and desktop in every way, and saves screenshots in build/screenshots.
 */
export async function expectUsable(page: Page, name: string): Promise<void> {
  for (const width of [PHONE, TABLET, DESKTOP]) {
    await page.setViewportSize({ width, height: 900 });
    // A chart takes its new size a moment later.
    await expect.poll(() => cutOff(page), { message: `${name} at ${width}`, timeout: 20_000 }).toEqual([]);
    expect.soft(await brokenWords(page), `${name} at ${width}`).toEqual([]);
    if (width === TABLET) continue;
    const faults = IS_HUNT || width === DESKTOP ? await keyboardFaults(page) : [];
    for (const colorScheme of ["dark", "light"] as const) {
      if (!IS_HUNT && (colorScheme === "dark") !== (width === PHONE)) continue;
      await page.emulateMedia({ colorScheme });
      if (IS_HUNT || width === PHONE) faults.push(...(await axe(page)));
      if (IS_HUNT)
        await page.screenshot({
          path: `build/screenshots/${name}-${width}-${colorScheme}.png`,
          fullPage: true,
          clip: { x: 0, y: 0, width, height: 3000 },
        });
    }
    expect.soft(faults, `${name} at ${width}: ${faults}`).toEqual([]);
  }
}
