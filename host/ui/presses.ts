/** What holds for every button and link of a page: one press is one action, and nothing typed is lost without a question. */
import { after } from "./clock.ts";

/** The button whose press is being handled. */
let pressed: Element | undefined;
/** Whether the last single press has begun an action. */
let hasActed = false;

/** Each page calls this once. */
export function watchPresses(): void {
  addEventListener("click", onClick, true);
  addEventListener(
    "keydown",
    (event) => {
      if (!event.repeat) hasActed = false;
      else if (hasActed && (event.key === "Enter" || event.key === " ")) event.preventDefault();
    },
    true,
  );
  addEventListener("input", () => (hasActed = false), true);
  addEventListener("beforeunload", (event) => void (hasUnsaved() && event.preventDefault()));
}

/** Shows the progress of `work` at the button that has begun it. */
export function showProgress(work: Promise<unknown>): void {
  const button = pressed;
  if (button === undefined) return;
  [hasActed, pressed] = [true, undefined];
  button.setAttribute("data-busy", "");
  const end = (): void => button.removeAttribute("data-busy");
  work.then(end, end);
}

/** Asks before a form with the attribute `data-unsaved` is closed by anything but its own buttons. */
export function mayDiscard(): boolean {
  return !hasUnsaved() || confirm("A form has changes that are not saved. Discard them?");
}

const hasUnsaved = (): boolean => document.querySelector("[data-unsaved]") !== null;

function onClick(event: MouseEvent): void {
  const target = event.target as Element;
  const button = target.closest("button") ?? undefined;
  // A quick device has answered before the second click of a double click, so a busy button would not stop that.
  const isRepeated = event.detail > 1 && hasActed && button !== undefined;
  if (isRepeated || (target.closest('a[href^="#"]') && !mayDiscard())) {
    event.preventDefault();
    event.stopPropagation();
    return;
  }
  if (event.detail === 1) hasActed = false;
  pressed = button;
  after(0, () => {
    pressed = undefined;
  });
}
