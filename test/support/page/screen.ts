/** What a person sees and does in the window of window.ts. elements.ts describes how the text shows controls. */
import { resolveObjectURL } from "node:buffer";
import { expect, vi } from "vitest";
import { appearanceOf, clickedLinks, type Element, focus } from "./elements.ts";
import { document, events, location, observers, pass, root } from "./window.ts";

const spaced = (text: string): string => text.replace(/\s+/g, " ").trim();
const squeezed = (text: string): string => text.replace(/\s+/g, "");
const appearanceAt = (selector: string): string =>
  spaced((selector ? all(selector) : [root]).map(appearanceOf).join(""));

export function all(selector: string): Element[] {
  return root.querySelectorAll(selector);
}

export function find(selector: string, at = 0): Element {
  return all(selector).at(at) ?? expect.fail(`There is no ${selector} in: ${appearanceAt("")}`);
}

/** Expects the selected elements, or the whole view, to show exactly this. Spaces and line breaks do not count. */
export function shows(expected: string, selector = ""): void {
  const shown = appearanceAt(selector);
  if (squeezed(shown) !== squeezed(expected)) expect.soft(shown).toBe(spaced(expected));
}

/** Expects them to show this among other things. */
export function has(expected: string, selector = ""): void {
  const shown = appearanceAt(selector);
  if (!squeezed(shown).includes(squeezed(expected))) expect.soft(shown).toContain(spaced(expected));
}

export function lacks(unexpected: string): void {
  expect.soft(squeezed(appearanceAt(""))).not.toContain(squeezed(unexpected));
}

export function attributes(selector: string, name: string): (string | undefined)[] {
  return all(selector).map((element) => element.getAttribute(name));
}

export function styles(selector: string): object[] {
  return all(selector).map(({ style }) => ({ ...style }));
}

/** Returns the control that has this label or text. */
export function control(name: string, at = 0): Element {
  const found = all("button, input, select, textarea, a").filter((one) => nameOf(one) === name);
  return found.at(at) ?? expect.fail(`There is no control "${name}" in: ${appearanceAt("")}`);
}

/** Returns the entries of a list, or the suggestions of a field. */
export function offered(name: string, at = 0): string[] {
  const field = control(name, at);
  if (field.localName === "select") return field.childNodes.map(({ textContent }) => textContent);
  return all(`[id="${field.getAttribute("list")}"] option`).map(({ value }) => value);
}

export function focused(): string | undefined {
  return focus.element && nameOf(focus.element);
}

/** Sends an event to an element and to all above it. Returns whether a listener has prevented the default. */
export async function fire(target: Element, type: string, more: object = {}): Promise<boolean> {
  let isPrevented = false;
  const preventDefault = (): void => {
    isPrevented = true;
  };
  const event = { type, target, preventDefault, stopPropagation: () => {}, ...more };
  for (let at: Element | null = target; at !== null; at = type === "toggle" ? null : at.parentNode)
    at.dispatchEvent(event);
  document.dispatchEvent(event);
  events.dispatchEvent(event);
  await pass();
  return isPrevented;
}

export async function click(name: string, at = 0): Promise<void> {
  const target = control(name, at);
  expect(target.closest("[disabled]"), `"${name}" is disabled`).toBeUndefined();
  target.focus();
  if (target.matches('[type="checkbox"]')) {
    target.checked = !target.checked;
    await fire(target, "change");
  } else await fire(target, "click", { detail: 1 });
  const form = target.matches('[type="submit"]') && target.closest("form");
  // Without this, the browser would load the page again.
  if (form) expect(await fire(form, "submit", { submitter: target }), "the default is prevented").toBe(true);
}

/** Types into fields, or chooses the entry of a list by its text. */
export async function fill(values: Readonly<Record<string, string | Blob>>, at = 0): Promise<void> {
  for (const [name, value] of Object.entries(values)) {
    const field = control(name, at);
    if (value instanceof Blob) field.files = [value];
    else if (field.localName !== "select") field.value = value;
    else {
      expect(offered(name, at)).toContain(value);
      field.value = field.childNodes.find(({ textContent }) => textContent === value)?.value;
    }
    await fire(field, "input");
    await fire(field, "change");
  }
}

export async function unfold(selector = "details", isOpen = true): Promise<void> {
  const details = find(selector);
  if (isOpen) details.setAttribute("open", "");
  else details.removeAttribute("open");
  await fire(details, "toggle");
}

export async function go(hash: string): Promise<void> {
  location.hash = hash;
  events.dispatchEvent({ type: "hashchange" });
  await pass();
}

/** Tells all who watch that their elements have come near the screen, or have left it. */
export async function scroll(isIntersecting: boolean): Promise<void> {
  await observe("IntersectionObserver", [{ isIntersecting: !isIntersecting }, { isIntersecting }]);
}

export async function observe(kind: string, entries: readonly object[]): Promise<void> {
  for (const observer of [...observers]) if (observer.constructor.name === kind) observer.hear(entries);
  await pass();
}

/** Waits for the scripts that the page loads on demand. */
export async function loaded(): Promise<void> {
  await vi.dynamicImportSettled();
  await pass();
}

/** Clicks, and returns the name of the file that is saved, followed by its lines. */
export async function download(name: string): Promise<string[]> {
  const saved: [string, { text(): Promise<string> } | undefined][] = [];
  clickedLinks.push((link) => saved.push([Object(link).download, resolveObjectURL(Object(link).href)]));
  await click(name);
  await loaded();
  clickedLinks.length = 0;
  const [file = "", content] = saved[0] ?? [];
  return [file, ...((await content?.text()) ?? "").replace("\uFEFF", "").trimEnd().split("\r\n")];
}

function nameOf(element: Element): string {
  const id = element.getAttribute("id");
  const label = element.closest("label") ?? all("label[for]").find((one) => one.getAttribute("for") === id);
  const words = label?.childNodes.filter(({ localName }) => localName === "") ?? [element];
  return element.getAttribute("aria-label") ?? spaced(words.map(({ textContent }) => textContent).join(""));
}
