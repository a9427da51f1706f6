/** Following all changes. */

let listeners: (() => void)[] | undefined;
let isDue = false;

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
