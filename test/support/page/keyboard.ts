/** Uses a page with real key presses, and finds what a user without a mouse could not do. */
import type { CDPSession, Locator, Page } from "playwright-core";

/** The browser itself lets Enter, Space and the arrow keys operate these. */
const NATIVE = "a[href], button, input, select, textarea, summary";
/** Dragging over a chart chooses a range, which the buttons and fields above it also do. */
const WITH_ALTERNATIVE = ".uplot *";
const TRIES_MAX = 50;
const TAB = { key: "Tab", code: "Tab", windowsVirtualKeyCode: 9 };
const SHIFT = 8;

const sessions = new WeakMap<Page, CDPSession>();

/** Presses Tab or Shift+Tab until the element has the focus. */
export async function tabTo(target: Locator): Promise<void> {
  const element = target.and(target.page().locator(":visible:not(:disabled)"));
  for (let count = 0; count < TRIES_MAX; count += 1) {
    const stops = await element.evaluate(estimateStopsTo, NATIVE);
    if (stops === 0) return;
    await pressTab(target.page(), stops);
  }
  throw new Error(`Tab does not reach ${target}.`);
}

export async function pressOn(target: Locator, key = "Enter"): Promise<void> {
  await tabTo(target);
  await target.page().keyboard.press(key);
}

/** Replaces a field's text, or chooses from a list by typing. */
export async function typeInto(target: Locator, text: string): Promise<void> {
  const { keyboard } = target.page();
  await tabTo(target);
  if (await target.evaluate((element) => element.matches("select"))) return keyboard.type(text);
  await keyboard.press("ControlOrMeta+A");
  await keyboard.insertText(text);
}

/** Tabs through the page, and returns what is skipped, shows no focus, or listens only to a pointer. */
export async function keyboardFaults(page: Page): Promise<string[]> {
  const walk = await page.evaluateHandle(watchFocus, NATIVE);
  // A date has a stop for each of its parts, so there may be more stops than elements.
  for (let count = 0; count < TRIES_MAX; count += 1) {
    const left = await walk.evaluate((one) => one.countLeft());
    if (left === 0) break;
    await pressTab(page, left);
  }
  return [...(await walk.evaluate((one) => one.end())), ...(await findPointerOnly(page))];
}

async function sessionOf(page: Page): Promise<CDPSession> {
  const session = sessions.get(page) ?? (await page.context().newCDPSession(page));
  sessions.set(page, session);
  return session;
}

/** A negative count holds Shift. The presses are sent together, which spares painting a frame for each. */
async function pressTab(page: Page, count: number): Promise<void> {
  const session = await sessionOf(page);
  const types = Array.from({ length: Math.abs(count) }, () => ["rawKeyDown", "keyUp"] as const).flat();
  const modifiers = count < 0 ? SHIFT : 0;
  await Promise.all(types.map((type) => session.send("Input.dispatchKeyEvent", { type, modifiers, ...TAB })));
}

/** Runs in the page. It returns 0 only if the element has the focus. */
function estimateStopsTo(wanted: Element, native: string): number {
  const stops = [...document.querySelectorAll(native)].filter(
    (one) => one.checkVisibility() && !one.matches(":disabled"),
  );
  const at = stops.indexOf(document.activeElement as Element);
  return at < 0 ? 1 : stops.indexOf(wanted) - at;
}

/** Runs in the page. Afterwards the focus is where it was. */
function watchFocus(native: string) {
  const [before, faults] = [document.activeElement as HTMLElement, new Set<string>()];
  const note = (what: string, element: Element) => faults.add(`${what}: ${element.outerHTML.slice(0, 120)}`);
  const isOffered = (element: Element) => element.checkVisibility() && !element.matches(":disabled");
  const unreached = new Set([...document.querySelectorAll(native)].filter(isOffered));
  const look = (): void => {
    const element = document.activeElement as Element;
    if (!unreached.delete(element)) return;
    const { outlineStyle, outlineWidth } = getComputedStyle(element);
    if (outlineStyle === "none" || outlineWidth === "0px") note("no focus ring", element);
    const isSeen = [...element.getClientRects()].some(({ x, y, width, height }) =>
      element.contains(document.elementFromPoint(x + width / 2, y + height / 2)),
    );
    if (!isSeen) note("hidden while it has the focus", element);
  };
  const start = Object.assign(document.createElement("div"), { tabIndex: -1 });
  document.body.prepend(start);
  start.focus();
  addEventListener("keyup", look);
  return {
    countLeft: () => [...unreached].filter(isOffered).length,
    end: () => {
      removeEventListener("keyup", look);
      for (const element of [...unreached].filter(isOffered)) note("not reached by Tab", element);
      start.remove();
      before.focus();
      scrollTo(0, 0);
      return [...faults];
    },
  };
}

/** Only the browser's console can list an element's listeners. */
async function findPointerOnly(page: Page): Promise<string[]> {
  const session = await sessionOf(page);
  const { result } = await session.send("Runtime.evaluate", {
    includeCommandLineAPI: true,
    returnByValue: true,
    expression: `[...document.querySelectorAll("body :not(${NATIVE}, ${WITH_ALTERNATIVE})")]
      .filter((one) => /click|mouse|pointer|touch|drag/.test(Object.keys(getEventListeners(one))))
      .map((one) => "needs a pointer: " + one.outerHTML.slice(0, 120))`,
  });
  return result.value;
}
