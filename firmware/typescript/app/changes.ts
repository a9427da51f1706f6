/** Following all changes. */
import { isSmallestForm } from "../library/primitives";

let listeners: (() => void)[] | undefined;
let isDue = false;
let isInListener = false;

/**
 * Adds a listener that runs once after each callback in which a setting or a state has changed, or a metric
 * has got a reading. Use it to draw a display. What these listeners change does not call them again.
 */
export function onAnyChange(listener: () => void): void {
  listeners ??= [];
  listeners.push(listener);
}

export function noteChange(): void {
  const all = listeners;
  if (all === undefined || isDue) return;
  isDue = true;
  queueMicrotask(() => {
    for (const listener of all) listener();
    isDue = false;
  });
}

/** Calls the listeners of a setting or a state. */
export function notifyAll(all: readonly ((value: unknown) => void)[], value: unknown): void {
  const wasInListener = isInListener;
  if (!isSmallestForm()) isInListener = true;
  for (const listener of all) listener(value);
  if (!isSmallestForm()) isInListener = wasInListener;
}

/** Returns whether such a listener is running. What it asks for, it will not ask for again. */
export function isNotifying(): boolean {
  return isInListener;
}
